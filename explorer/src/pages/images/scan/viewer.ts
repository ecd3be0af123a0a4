/** The state of the scan viewer: the chosen view, its pixels, zoom, position and levels. All panes share this state. */
import { useQuery, type UseQueryResult } from "@tanstack/react-query";
import { type Dispatch, type SetStateAction, useState } from "react";
import type { StoredRecord } from "../../../records/scans/scans";
import { useFilters } from "../../../ui/state";
import { hasPreview } from "../library";
import { type Bounds, clamp, type Point, type Size } from "./geometry";
import { type Levels, levelsFor, loadPixels, NEUTRAL, type Pixels } from "./pixels";
import type { Id, View } from "./record";

/** The maximum scale, in screen pixels per image pixel. */
const MAX_SCALE = 32;
/**
 * The camera that shows the whole image. `x` and `y` locate the pane's centre as fractions of the image's size. At
 * `zoom` 1, the image just fits the pane.
 */
const FIT_CAMERA = { x: 0.5, y: 0.5, zoom: 1 };

export interface Viewer {
  id: Id;
  /** The scan's image files. */
  views: View[];
  index: number;
  view: View;
  choose: (index: number) => void;
  /** The query for the view's pixels; absent if the node cannot render a preview of the file's format. */
  pixels?: UseQueryResult<Pixels>;
  /** The indexes of the views whose pixels have not been shown. */
  unseenViewIndexes: number[];
  /** The size of a pane on the screen. */
  pane: Size;
  setPane: (size: Size) => void;
  /** The magnification. At 1, the image just fits the pane. */
  zoom: number;
  /** Screen pixels per image pixel. */
  scale: number;
  toPane: (point: Point) => Point;
  toImage: (point: Point) => Point;
  /** Zooms around a point of the pane, by default its centre. */
  zoomBy: (factor: number, around?: Point) => void;
  /** Moves the image by an offset in screen pixels. */
  pan: (offset: Point) => void;
  fit: () => void;
  /** Zooms to a part of a view. */
  show: (index: number, area: Bounds) => void;
  /** The display settings, such as brightness and contrast. */
  levels: Levels;
  adjust: (changes: Partial<Levels>) => void;
  /** Sets the levels for the visible part of the image. */
  autoLevels: () => void;
  reset: () => void;
  /** Whether the annotations are drawn over the image. */
  showsOverlay: boolean;
  setOverlay: (shown: boolean) => void;
}

type State<T> = [T, Dispatch<SetStateAction<T>>];

/** The zoom, the position and the levels. The viewers of two scans can share them. */
export interface Display {
  camera: State<typeof FIT_CAMERA>;
  levels: State<Levels>;
}

export const useDisplay = (): Display => ({ camera: useState(FIT_CAMERA), levels: useState(NEUTRAL) });

/** `parameter` names the query parameter that holds the number of the chosen view. */
export function useViewer(
  record: StoredRecord,
  views: [View, ...View[]],
  display: Display,
  parameter = "view",
): Viewer {
  const filters = useFilters(parameter);
  const view = views[Number(filters.value[parameter]) - 1] ?? views[0];
  const [pane, setPane] = useState<Size>({ width: 1, height: 1 });
  const [camera, setCamera] = display.camera;
  const [levels, setLevels] = display.levels;
  const [showsOverlay, setOverlay] = useState(true);
  const enabled = hasPreview(view.format);
  // Never refetch automatically, because each request is reported to the owner as a read of the file.
  const pixels = useQuery({
    queryKey: ["pixels", record.member, record.id, view.sha256, view.bit_depth, record.withdrawn],
    queryFn: () => loadPixels(record, view),
    enabled,
    staleTime: Infinity,
    gcTime: 0,
    structuralSharing: false,
  });
  const [seenDigests, setSeenDigests] = useState<string[]>([]);
  if (pixels.data && !seenDigests.includes(view.sha256)) setSeenDigests([...seenDigests, view.sha256]);

  const fitScale = Math.min(pane.width / view.width, pane.height / view.height);
  const clampZoom = (zoom: number): number => clamp(zoom, 1, Math.max(1, MAX_SCALE / fitScale));
  /**
   * Limits the camera's zoom and position. An image that is smaller than the pane is centred. A larger image cannot be
   * moved so far that a gap appears at an edge of the pane.
   */
  function clampCamera({ x, y, zoom: requestedZoom }: typeof FIT_CAMERA): typeof FIT_CAMERA {
    const zoom = clampZoom(requestedZoom);
    const clampCentre = (centre: number, side: keyof Size): number => {
      const half = Math.min(0.5, pane[side] / (2 * fitScale * zoom * view[side]));
      return clamp(centre, half, 1 - half);
    };
    return { x: clampCentre(x, "width"), y: clampCentre(y, "height"), zoom };
  }
  /**
   * Zooms around a point, and then pans. It uses an updater function, because several events may arrive before the next
   * render.
   */
  const moveCamera = (factor: number, around: Point, offset: Point): void =>
    setCamera((stored) => {
      const before = clampCamera(stored);
      const zoom = clampZoom(before.zoom * factor);
      const shift = (axis: keyof Point, side: keyof Size): number =>
        ((around[axis] - pane[side] / 2) * (1 / before.zoom - 1 / zoom) - offset[axis] / zoom) /
        (fitScale * view[side]);
      return { x: before.x + shift("x", "width"), y: before.y + shift("y", "height"), zoom };
    });

  const { x, y, zoom } = clampCamera(camera);
  const scale = fitScale * zoom;
  const middle = { x: pane.width / 2, y: pane.height / 2 };
  const origin = { x: middle.x - x * view.width * scale, y: middle.y - y * view.height * scale };
  const toImage = (it: Point): Point => ({ x: (it.x - origin.x) / scale, y: (it.y - origin.y) / scale });
  const adjust = (changes: Partial<Levels>): void => setLevels((before) => ({ ...before, ...changes }));
  function choose(index: number): void {
    filters.set({ [parameter]: index > 0 ? String(index + 1) : "" });
    setCamera(FIT_CAMERA);
  }
  return {
    id: record,
    ...{ views, view, choose, pane, setPane, zoom, scale, toImage, levels, adjust, showsOverlay, setOverlay },
    index: views.indexOf(view),
    unseenViewIndexes: views.flatMap((it, index) => (seenDigests.includes(it.sha256) ? [] : index)),
    pixels: enabled ? pixels : undefined,
    toPane: (it) => ({ x: origin.x + it.x * scale, y: origin.y + it.y * scale }),
    zoomBy: (factor, around = middle) => moveCamera(factor, around, { x: 0, y: 0 }),
    pan: (offset) => moveCamera(1, middle, offset),
    fit: () => setCamera(FIT_CAMERA),
    show(index, area) {
      const { width, height } = views[index] ?? view;
      choose(index);
      setOverlay(true);
      setCamera({
        x: (area.x + area.width / 2) / width,
        y: (area.y + area.height / 2) / height,
        zoom:
          Math.min(pane.width / area.width, pane.height / area.height) /
          (2 * Math.min(pane.width / width, pane.height / height)),
      });
    },
    autoLevels() {
      if (!pixels.data) return;
      adjust(levelsFor(pixels.data, view, toImage({ x: 0, y: 0 }), toImage({ x: pane.width, y: pane.height })));
    },
    reset() {
      setCamera(FIT_CAMERA);
      setLevels(NEUTRAL);
    },
  };
}
