/** The frame of a chart: its caption, its drawing, and a table of the same data. */
import type { ReactElement, ReactNode } from "react";
import { useText } from "../text";
import css from "./ui.module.css";

export interface FigureProps {
  title: string;
  note?: string;
  /** The accessible form of the data. The drawing must be hidden from screen readers. */
  table: ReactNode;
}

export function Figure({ title, note, table, children }: FigureProps & { children: ReactNode }): ReactElement {
  return (
    <figure className={css.chart}>
      <figcaption>
        <strong>{title}</strong>
        {note && (
          <p>
            <small>{note}</small>
          </p>
        )}
      </figcaption>
      {children}
      <details>
        <summary>{useText("common")("asTable")}</summary>
        {table}
      </details>
    </figure>
  );
}
