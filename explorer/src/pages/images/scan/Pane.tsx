/** One pane of the image viewer. The user can zoom and pan it with the pointer or the keyboard. */
import { type KeyboardEvent, type ReactElement, type ReactNode, useEffect, useLayoutEffect, useRef } from "react";
import type { Point } from "./geometry";
import { paint, type Pixels } from "./pixels";
import css from "./scan.module.css";
import type { Viewer } from "./viewer";

export const ZOOM_STEP = 1.5;
const PAN_STEP_PX = 48;
/** The scale (screen pixels per stored pixel) at which the pane stops smoothing and shows square pixels. */
const SHARP_SCALE = 4;

/** Returns the position of a pointer event in the pane that contains `element`. */
export function positionIn(element: Element, event: { clientX: number; clientY: number }): Point {
  const { left, top } = (element.closest("[data-pane]") ?? element).getBoundingClientRect();
  return { x: event.clientX - left, y: event.clientY - top };
}

interface Props {
  viewer: Viewer;
  pixels: Pixels;
  label: string;
  /** Whether the pane takes the keyboard focus when it appears. */
  focus: boolean;
  /** Called with the image coordinates under the pointer, or with undefined when the pointer leaves the pane. */
  onPoint: (point: Point | undefined) => void;
  children: ReactNode;
}

export function Pane({ viewer, pixels, label, focus, onPoint, children }: Props): ReactElement {
  const pane = useRef<HTMLDivElement>(null);
  const canvas = useRef<HTMLCanvasElement>(null);
  const dragPosition = useRef<Point>(undefined);
  const { view, levels, scale, zoom, setPane, zoomBy } = viewer;

  useLayoutEffect(() => {
    const element = pane.current;
    if (!element) return undefined;
    const measure = (): void => setPane({ width: element.clientWidth || 1, height: element.clientHeight || 1 });
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    measure();
    if (focus) element.focus({ preventScroll: true });
    return () => observer.disconnect();
  }, [pane, setPane, focus]);

  useLayoutEffect(() => void (canvas.current && paint(canvas.current, pixels, levels)), [canvas, pixels, levels]);

  // Add a native wheel listener. React's listener is passive, so it cannot stop the page from scrolling.
  useEffect(() => {
    const element = pane.current;
    function onWheel(event: WheelEvent): void {
      // At the smallest zoom, the wheel scrolls down the page.
      if (!element || (zoom === 1 && event.deltaY > 0)) return;
      event.preventDefault();
      const notches = event.deltaY / (event.deltaMode === WheelEvent.DOM_DELTA_PIXEL ? 100 : 3);
      zoomBy(1.25 ** -notches, positionIn(element, event));
    }
    element?.addEventListener("wheel", onWheel, { passive: false });
    return () => element?.removeEventListener("wheel", onWheel);
  }, [pane, zoom, zoomBy]);

  function handleKey(event: KeyboardEvent): void {
    const actions: Record<string, () => void> = {
      "+": () => zoomBy(ZOOM_STEP),
      "=": () => zoomBy(ZOOM_STEP),
      "-": () => zoomBy(1 / ZOOM_STEP),
      f: viewer.fit,
      a: viewer.autoLevels,
      i: () => viewer.adjust({ invert: !levels.invert }),
      h: () => viewer.setOverlay(!viewer.showsOverlay),
      arrowleft: () => viewer.pan({ x: PAN_STEP_PX, y: 0 }),
      arrowright: () => viewer.pan({ x: -PAN_STEP_PX, y: 0 }),
      arrowup: () => viewer.pan({ x: 0, y: PAN_STEP_PX }),
      arrowdown: () => viewer.pan({ x: 0, y: -PAN_STEP_PX }),
    };
    const action = actions[event.key.toLowerCase()];
    if (!action || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    action();
  }

  const origin = viewer.toPane({ x: 0, y: 0 });
  return (
    <div
      ref={pane}
      className={css.pane}
      style={{ aspectRatio: view.width / view.height }}
      data-pane
      data-zoomed={zoom > 1 || undefined}
      role="application"
      aria-label={label}
      tabIndex={0}
      onKeyDown={handleKey}
      onPointerDown={(event) => {
        // Only the main button (0) and the middle button (1) pan the image.
        if (event.button > 1 || !event.isPrimary) return;
        event.currentTarget.setPointerCapture(event.pointerId);
        dragPosition.current = positionIn(event.currentTarget, event);
      }}
      onPointerMove={(event) => {
        if (!event.isPrimary) return;
        const position = positionIn(event.currentTarget, event);
        const previousPosition = dragPosition.current;
        if (!previousPosition) return onPoint(viewer.toImage(position));
        dragPosition.current = position;
        viewer.pan({ x: position.x - previousPosition.x, y: position.y - previousPosition.y });
      }}
      onLostPointerCapture={() => (dragPosition.current = undefined)}
      onPointerLeave={() => onPoint(undefined)}
    >
      <canvas
        ref={canvas}
        width={pixels.width}
        height={pixels.height}
        style={{
          transform: `matrix(${(scale * view.width) / pixels.width}, 0, 0, ${(scale * view.height) / pixels.height}, ${origin.x}, ${origin.y})`,
          imageRendering: (scale * view.width) / pixels.width >= SHARP_SCALE ? "pixelated" : undefined,
        }}
      />
      <svg aria-hidden>{children}</svg>
    </div>
  );
}
