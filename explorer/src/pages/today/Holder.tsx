/** The operator of a change or a finding. */
import type { ReactElement } from "react";
import { type Authorization, OperatorLink } from "../../shared/operators";
import { useText } from "../../text";
import css from "./today.module.css";

export function Holder({
  authorization: it,
  watched,
}: {
  authorization: Authorization;
  watched: boolean;
}): ReactElement {
  const t = useText("watch");
  return (
    <>
      <OperatorLink of={it} name={it.name} /> {watched && <b className={css.tag}>{t("watched")}</b>}
      {it.name && <code className={css.detail}>{it.number}</code>}
    </>
  );
}
