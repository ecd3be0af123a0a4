/** Cells that the cards of risk models and image classifiers share. */
import type { ReactNode } from "react";
import { Link } from "wouter";
import { useText } from "../../text";
import type { Estimate } from "./card";
import { messages } from "./messages";

export function Interval({ of, show }: { of: Estimate | undefined; show: (value: string) => string }): ReactNode {
  if (!of) return "–";
  return (
    <>
      {show(of.value)}{" "}
      <small>
        ({show(of.low)}–{show(of.high)})
      </small>
    </>
  );
}

/** The agreement that allowed training. Own data has none. */
export function AgreementLink({ id }: { id?: string }): ReactNode {
  const t = useText(messages);
  return id ? <Link href={`/sharing/agreements/${encodeURIComponent(id)}`}>{id}</Link> : t("ownData");
}
