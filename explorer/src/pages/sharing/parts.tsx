/** Components that display an agreement on several pages. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import type { Schemas } from "../../api/client";
import type { Agreement } from "../../shared/agreements";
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

export function Terms({ terms }: Pick<Agreement, "terms">): ReactElement {
  const t = useText("sharing", "common");
  const retention = terms.keep_days ? t("keepDays", { count: terms.keep_days }) : t("keepOpen");
  return (
    <Facts
      items={[
        ...terms.shares.map((it): [string, ReactElement] => [t.code("type", it.type), <Share share={it} />]),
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
function Share({ share }: { share: Schemas["ShareForm"] }): ReactElement {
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
  const withheld = useFieldNames()(share.type, share.withheld ?? []);
  const canHavePhotos = share.type === "control-result";
  return (
    <>
      <p>{limits.join(" ") || t("allRecords")}</p>
      {canHavePhotos && <p>{t(share.photos ? "withPhotos" : "withoutPhotos")}</p>}
      <p>
        {withheld.length > 0
          ? t("withheldList", { list: format.list(withheld) })
          : t(canHavePhotos ? "allOtherFields" : "allFields")}
      </p>
    </>
  );
}
