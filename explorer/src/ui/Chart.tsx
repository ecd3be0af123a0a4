/**
 * A chart, followed by a table of the same data. The title should state the chart's conclusion. Import this only from
 * lazily loaded pages, to keep the plotting library out of the main bundle.
 */
import { plot, type PlotOptions } from "@observablehq/plot";
import { type ReactElement, type ReactNode, useEffect, useRef, useState } from "react";
import { useText } from "../text";
import css from "./ui.module.css";

export function Chart(props: { title: string; note?: string; options: PlotOptions; table: ReactNode }): ReactElement {
  const { title, options } = props;
  const frame = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(0);
  useEffect(() => {
    const observer = new ResizeObserver(([entry]) => setWidth(Math.round(entry?.contentRect.width ?? 0)));
    if (frame.current) observer.observe(frame.current);
    return () => observer.disconnect();
  }, []);
  useEffect(() => {
    if (width === 0) return;
    const drawing = plot({ width, height: 260, style: { font: "13px var(--sans)", background: "none" }, ...options });
    // The table is the accessible form of the data.
    drawing.setAttribute("aria-hidden", "true");
    frame.current?.replaceChildren(drawing);
  }, [options, width]);
  return (
    <figure className={css.chart}>
      <figcaption>
        <strong>{title}</strong>
        {props.note && (
          <p>
            <small>{props.note}</small>
          </p>
        )}
      </figcaption>
      <div ref={frame} />
      <details>
        <summary>{useText("common")("asTable")}</summary>
        {props.table}
      </details>
    </figure>
  );
}
