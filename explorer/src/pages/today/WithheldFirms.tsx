/** This member's withholdings: one row for each firm, and the supervisor's notices about withheld firms. */
import { type ReactElement, type ReactNode, useState } from "react";
import type { Schemas } from "../../api/client";
import { useSession } from "../../api/session";
import { type Action, DecisionDialog } from "../../shared/DecisionDialog";
import { OperatorLink } from "../../shared/operators";
import {
  releasable,
  ResultLink,
  titleOf,
  useDecisionText,
  useExtensionText,
  useWithholdings,
  type Withholding,
} from "../../shared/withholdings";
import { useText } from "../../text";
import { Loaded } from "../../ui/feedback";
import { Button } from "../../ui/fields";
import { Section } from "../../ui/layout";
import { Issuer } from "../../ui/marks";
import { Table } from "../../ui/tables";
import { Holder, HolderStatus } from "./Holder";
import { type Dismiss, withholdingDismissal } from "./notices";
import css from "./today.module.css";

type Authorization = Schemas["WithheldAuthorization"];

/** A withheld operator, with the authorization by which the page names it. */
type Operator = Withholding & { authorization: Authorization };

const operatorsOf = (rows: Withholding[]): Operator[] =>
  rows.flatMap((row) => row.authorizations.slice(0, 1).map((authorization) => ({ ...row, authorization })));

type DecisionButton = (action: Action, authorization: Authorization) => ReactNode;

/**
 * Returns a function that renders a supervisor's button, and the dialog that the button opens. The dialog stands
 * outside the rows, because a decision removes its row.
 */
export function useDecisionButton(): [button: DecisionButton, dialog: ReactNode] {
  const t = useText("withholding");
  const isSupervisor = useSession().hasAnyRole("supervisor");
  const [form, setForm] = useState<{ action: Action; authorization: Authorization }>();
  const button: DecisionButton = (action, authorization) =>
    isSupervisor && (
      <Button
        aria-label={`${t(`short.${action}`)}: ${titleOf(authorization)}`}
        onClick={() => setForm({ action, authorization })}
      >
        {t(`short.${action}`)}
      </Button>
    );
  return [
    button,
    form && <DecisionDialog {...form} name={titleOf(form.authorization)} onClose={() => setForm(undefined)} />,
  ];
}

/** Lists this member's withholdings that are in force. The rows cannot be dismissed, so that none is forgotten. */
export function WithheldFirms(): ReactElement {
  const t = useText("withholding");
  const query = useWithholdings({ party: useSession().member });
  const [button, dialog] = useDecisionButton();
  return (
    <>
      {(query.error || Boolean(query.data?.length)) && (
        <Section title={t("open")}>
          <Loaded query={query}>{(rows) => <FirmTable operators={operatorsOf(rows)} button={button} />}</Loaded>
          <small>{t("openHint")}</small>
        </Section>
      )}
      {dialog}
    </>
  );
}

function FirmTable({ operators, button }: { operators: Operator[]; button: DecisionButton }): ReactElement {
  const t = useText("withholding", "watch", "operators", "common");
  const decisionText = useDecisionText();
  const extensionText = useExtensionText();
  const firms = new Map<unknown, [Operator, ...Operator[]]>();
  // The operators that a supervisor withheld come first in their firm.
  for (const it of operators.toSorted((one, other) => Number(Boolean(one.extends)) - Number(Boolean(other.extends))))
    firms.set(it.firm, [...(firms.get(it.firm) ?? []), it] as [Operator, ...Operator[]]);
  function decisions(firm: Operator[]): ReactNode {
    const decided = firm.filter((it) => !it.extends);
    return decided.map((it) => (
      <div key={it.operator} className={css.mainAction}>
        <span>
          {decided.length > 1 && (
            <>
              <OperatorLink authorization={it.authorization} />:{" "}
            </>
          )}
          {decisionText(it)} <ResultLink decision={it} />
        </span>
        {button("lift", it.authorization)}
      </div>
    ));
  }
  function linkedOperators(firm: Operator[]): ReactNode {
    const linked = firm.filter((it) => it.extends);
    if (linked.length === 0) return null;
    return (
      <details>
        <summary>{t("linkedCount", { count: linked.length })}</summary>
        {linked.map((it) => {
          const extension = releasable(it);
          return (
            <div key={it.operator} className={css.mainAction}>
              <span>
                <Holder authorization={it.authorization} />
                <small className={css.detail}>
                  {extension && extensionText(extension)} {it.unrecorded && t("unrecorded")}
                </small>
              </span>
              {button("release", it.authorization)}
            </div>
          );
        })}
      </details>
    );
  }
  return (
    <Table
      label={t("open")}
      rows={[...firms.values()]}
      rowKey={([it]) => it.operator}
      empty=""
      columns={[
        { title: t("operator"), cell: ([it]) => <Holder authorization={it.authorization} /> },
        {
          title: t("decision"),
          cell: (firm) => (
            <>
              {decisions(firm)}
              {linkedOperators(firm)}
            </>
          ),
        },
        { title: t("issuerStatus"), cell: ([it]) => <HolderStatus authorization={it.authorization} isRefused /> },
        { title: t("issuer"), cell: ([it]) => <Issuer id={it.authorization.member} /> },
      ]}
    />
  );
}

interface NoticeProps<Row> {
  rows: Row[];
  button: DecisionButton;
  dismiss: Dismiss;
}

/** The operators that were linked with a withheld firm after the supervisor's decision. */
export function ExtensionNotices({ rows, button, dismiss }: NoticeProps<Withholding>): ReactElement {
  const t = useText("withholding", "watch", "operators", "common");
  const extensionText = useExtensionText();
  return (
    <Table
      label={t("extensions")}
      rows={operatorsOf(rows)}
      rowKey={(it) => it.operator}
      empty=""
      columns={[
        { title: t("operator"), cell: (it) => <Holder authorization={it.authorization} /> },
        {
          title: t("decision"),
          cell: ({ extensions = [], unrecorded }) => (
            <>
              {extensions.map((extension, index) => (
                <div key={index}>
                  <span className={css.loss}>
                    {t("source")} <OperatorLink authorization={extension.source} /> {extension.source.name}
                  </span>
                  <small className={css.detail}>{extensionText(extension)}</small>
                </div>
              ))}
              <small className={css.detail}>
                {t("extensionHint")} {unrecorded && t("unrecorded")}
              </small>
            </>
          ),
        },
        {
          title: t("actions"),
          numeric: true, // aligns the buttons to the right
          cell: (row) => (
            <span className={css.buttons}>
              <Button
                aria-label={`${t("dismiss")}: ${titleOf(row.authorization)}`}
                {...dismiss({ withholdings: [withholdingDismissal(row)] })}
              >
                {t("dismiss")}
              </Button>
              {button("release", row.authorization)}
            </span>
          ),
        },
      ]}
    />
  );
}

/** The operators that have the legal name of a withheld firm. */
export function NamesakeNotices({ rows, button, dismiss }: NoticeProps<Schemas["NamesakeNotice"]>): ReactElement {
  const t = useText("withholding", "watch", "operators", "common");
  return (
    <Table
      label={t("namesakes")}
      rows={rows}
      rowKey={(it) => it.authorization.operator}
      empty=""
      columns={[
        {
          title: t("operator"),
          cell: ({ authorization }) => (
            <>
              <Holder authorization={authorization} /> <Issuer id={authorization.member} />
            </>
          ),
        },
        {
          title: t("decision"),
          cell: ({ withheld }) => (
            <>
              <span className={css.loss}>
                {t("sameName")} <OperatorLink authorization={withheld} />
              </span>
              <small className={css.detail}>{t("sameNameHint")}</small>
            </>
          ),
        },
        {
          title: t("actions"),
          numeric: true, // aligns the buttons to the right
          cell: ({ authorization }) => (
            <span className={css.buttons}>
              {button("withhold", authorization)}
              <Button
                kind="link"
                aria-label={`${t("dismiss")}: ${titleOf(authorization)}`}
                {...dismiss({ namesakes: [authorization.operator] })}
              >
                {t("dismiss")}
              </Button>
            </span>
          ),
        },
      ]}
    />
  );
}
