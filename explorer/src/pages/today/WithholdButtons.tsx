/** The buttons that lead from a finding to the form that withholds a firm's benefits. */
import type { ReactElement } from "react";
import type { Schemas } from "../../api/client";
import { operatorPath } from "../../shared/operators";
import { LinkButton } from "../../ui/fields";

interface Props {
  label: string;
  resultId: string;
  operators: Schemas["NamedHolder"][];
}

/** Shows one button for each firm, even if the firm has several roles. Several buttons each name their firm. */
export function WithholdButtons({ label, resultId, operators }: Props): ReactElement[] {
  const holders = new Map(operators.map(({ authorization }) => [operatorPath(authorization), authorization]));
  return [...holders].map(([path, { name, number }]) => {
    const labelWithFirm = `${label} (${name ?? number})`;
    return (
      <LinkButton key={path} href={`${path}?withhold_for=${resultId}`} aria-label={labelWithFirm}>
        {holders.size > 1 ? labelWithFirm : label}
      </LinkButton>
    );
  });
}
