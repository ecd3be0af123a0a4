/** Components that display an agreement on several pages. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import type { Schemas } from "../../api/client";
import type { Agreement } from "../../shared/agreements";
import { annexFields, isWithheld, PHOTOS } from "../../shared/fieldGroups";
import { useFieldNames } from "../../shared/fieldNames";
import { useFormat, useText } from "../../text";
import { Facts } from "../../ui/layout";
import { Hash } from "../../ui/marks";

export const agreementPath = (id: string): string => `/sharing/agreements/${encodeURIComponent(id)}`;

export const AgreementLink = ({ id }: { id: string }): ReactElement => <Link href={agreementPath(id)}>{id}</Link>;

export function Period({ terms }: Pick<Agreement, "terms">): string {
  const t = useText("sharing");
  const format = useFormat();
  const from = format.day(terms.valid_from);
  return terms.valid_until ? `${from} – ${format.day(terms.valid_until)}` : t("openEnded", { day: from });
}

/** Returns the fields of a share that its agreement withholds, whether or not the terms list them. */
export const allWithheld = (share: Schemas["ShareForm"], alsoWithheld: string[] = []): string[] => [
  ...new Set([...(share.withheld ?? []), ...alsoWithheld]),
];

type ShareProps = { agreement: Agreement; share: Schemas["ShareForm"] };

/** Returns a function that lists the fields that a share has only through the annex; empty if there are none. */
export function useAnnexText(): (props: ShareProps) => string {
  const t = useText("sharing");
  const format = useFormat();
  const fieldNames = useFieldNames();
  return ({ agreement, share }) => {
    const withheld = allWithheld(share, agreement.also_withheld?.[share.type]);
    const shared = annexFields(share.type).filter((it) => !isWithheld(withheld, it));
    return agreement.annex && shared.length > 0
      ? t("annexShares", { list: format.list(fieldNames(share.type, shared)) })
      : "";
  };
}

export function Terms({ agreement }: { agreement: Agreement }): ReactElement {
  const t = useText("sharing", "common");
  const format = useFormat();
  const { terms } = agreement;
  const retention = terms.keep_days ? t("keepDays", { count: terms.keep_days }) : t("keepOpen");
  return (
    <Facts
      items={[
        ...terms.shares.map((it): [string, ReactElement] => [
          t.code("type", it.type),
          <Share agreement={agreement} share={it} />,
        ]),
        [t("annex"), terms.schemas?.length ? t("annexSchemas", { list: format.list(terms.schemas) }) : undefined],
        [t("purposes"), terms.purposes.map((it) => <p key={it}>{t.code("purpose", it)}</p>)],
        [t("period"), <Period terms={terms} />],
        [t("retention"), terms.shares.length > 0 && retention],
        [t("onward"), t.code("onward", terms.onward ?? "none")],
        [t("signing"), t(terms.two_persons ? "twoPersons" : "onePerson")],
        [t("replaces"), terms.replaces && <AgreementLink id={terms.replaces} />],
        [t("legalText"), terms.text && <Hash value={terms.text} />],
      ]}
    />
  );
}

/** The records and fields of one type that an agreement covers. */
function Share({ agreement, share }: ShareProps): ReactElement {
  const t = useText("sharing", "codes");
  const operatorsText = useText("operators");
  const format = useFormat();
  const limits = (
    [
      ["only.chapters", share.chapters?.map((it) => String(it).padStart(2, "0"))],
      ["only.categories", share.categories?.map((it) => t.code("category", it))],
      ["only.types", share.aeo_types?.map((it) => operatorsText.code("type", it))],
      ["only.roles", share.aeo_roles?.map((it) => operatorsText.code("role", it))],
    ] as const
  ).flatMap(([key, values]) => (values?.length ? [t(key, { list: values.join(", ") })] : []));
  // The photos have their own line.
  const withheldFields = allWithheld(share, agreement.also_withheld?.[share.type]).filter((it) => it !== PHOTOS);
  const withheld = useFieldNames()(share.type, withheldFields);
  const annexText = useAnnexText()({ agreement, share });
  const canHavePhotos = share.type === "control-result";
  return (
    <>
      <p>{limits.join(" ") || t("allRecords")}</p>
      {canHavePhotos && <p>{t(share.photos ? "withPhotos" : "withoutPhotos")}</p>}
      {annexText && <p>{annexText}</p>}
      <p>
        {withheld.length > 0
          ? t("withheldList", { list: format.list(withheld) })
          : t(canHavePhotos || annexText ? "allOtherFields" : "allFields")}
      </p>
    </>
  );
}
