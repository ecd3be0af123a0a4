/**
 * A chart, followed by a table of the same data. The title should state the chart's conclusion. Import this only from
 * lazily loaded pages, to keep the plotting library out of the main bundle.
 */
import { plot, type PlotOptions } from "@observablehq/plot";
import { type ReactElement, useEffect, useRef, useState } from "react";
import { Figure, type FigureProps } from "./Figure";

interface Props extends FigureProps {
  /** The options of the drawing, or a function that derives them from the drawing's width in pixels. */
  options: PlotOptions | ((width: number) => PlotOptions);
}

export function Chart({ options, ...props }: Props): ReactElement {
  const frame = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(0);
  useEffect(() => {
    const observer = new ResizeObserver(([entry]) => setWidth(Math.round(entry?.contentRect.width ?? 0)));
    if (frame.current) observer.observe(frame.current);
    return () => observer.disconnect();
  }, []);
  useEffect(() => {
    if (width === 0) return;
    const drawing = plot({
      width,
      height: 260,
      style: { font: "13px var(--sans)", background: "none" },
      ...(typeof options === "function" ? options(width) : options),
    });
    // The table is the accessible form of the data.
    drawing.setAttribute("aria-hidden", "true");
    frame.current?.replaceChildren(drawing);
  }, [options, width]);
  return (
    <Figure {...props}>
      <div ref={frame} />
    </Figure>
  );
}
