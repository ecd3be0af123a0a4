import type { ReactElement } from "react";
import css from "./proof.module.css";

/** The seal's ring: one arc for each member, filled if that member's signature is verified. */
export function Ring({ arcs, size }: { arcs: boolean[]; size: number }): ReactElement {
  const arcLength = 100 / arcs.length;
  const gap = Math.min(4, arcLength / 4);
  return (
    <svg className={css.ring} width={size} height={size} viewBox="0 0 48 48" aria-hidden>
      {arcs.map((filled, index) => (
        <circle
          key={index}
          cx={24}
          cy={24}
          r={20}
          pathLength={100}
          data-filled={filled}
          strokeDasharray={`${arcLength - gap} ${100 - arcLength + gap}`}
          strokeDashoffset={-index * arcLength - gap / 2}
        />
      ))}
      <circle cx={24} cy={24} r={6} data-centre data-filled={arcs.includes(true)} />
    </svg>
  );
}
