/** The editor's drawing tools, and the keys that operate them. */
import { type KeyboardEvent as ReactKeyboardEvent, useRef, useState } from "react";
import type { Marks } from "./draft";
import { type Point, polygonThrough, problemOf, type Shape } from "./geometry";
import type { Label, TableChoice } from "./table";
import type { Viewer } from "./viewer";

export type Tool = "select" | "box" | "polygon";
export type KeyPress = KeyboardEvent | ReactKeyboardEvent;

/** The tools, by keyboard shortcut. */
export const TOOLS: Record<string, Tool> = { v: "select", b: "box", p: "polygon" };
/** Digits typed within this many milliseconds of each other form one number: 1 and then 2 selects label 12. */
const DIGIT_TIMEOUT_MS = 700;

export interface Tools {
  tool: Tool;
  pickTool: (tool: Tool) => void;
  /** The label of the selected shape. If none is selected, the label for the next new shape. */
  label?: string;
  pickLabel: (label: string) => void;
  /** The corners of the polygon that is being drawn. */
  corners: Point[];
  setCorners: (corners: Point[]) => void;
  closePolygon: () => void;
  add: (shape: Shape) => void;
  remove?: () => void;
  undo?: () => void;
  redo?: () => void;
  actionFor: (event: KeyPress) => (() => void) | undefined;
}

/** `marks` holds the annotations that the user is editing. Each is a shape with a label. */
export function useTools(
  viewer: Viewer,
  marks: Marks,
  { labels, createLabel, labelOf }: Pick<TableChoice, "labels" | "createLabel" | "labelOf">,
): Tools {
  const [tool, setTool] = useState<Tool>("box");
  const [pickedLabel, setPickedLabel] = useState<Label>({ label: "" });
  const [openPolygon, setOpenPolygon] = useState({ image: 0, corners: [] as Point[] });
  const typedNumber = useRef({ number: 0, time: 0 });
  // Use the picked label only if the current table contains it. The user may have switched tables since picking it.
  const label = labels?.includes(pickedLabel.label) ? labelOf(pickedLabel) : "";
  const corners = openPolygon.image === viewer.index ? openPolygon.corners : [];
  const setCorners = (corners: Point[]): void => setOpenPolygon({ image: viewer.index, corners });
  const { selected, redo } = marks;
  const selectedMark = selected === undefined ? undefined : marks.all[selected];
  const remove = selected === undefined ? undefined : () => marks.remove(selected);
  const undo = corners.length > 0 ? () => setCorners(corners.slice(0, -1)) : marks.undo;

  /** Adds a shape. If it has no label yet, it stays selected, so that the user can press a digit to choose one. */
  function add(shape: Shape): void {
    marks.set([...marks.all, { image: viewer.index, ...createLabel(label), shape }]);
    marks.select(label ? undefined : marks.all.length);
  }
  function closePolygon(): void {
    if (problemOf(polygonThrough(corners), viewer.view)) return;
    add(polygonThrough(corners));
    setCorners([]);
  }
  function pickTool(tool: Tool): void {
    setTool(tool);
    setCorners([]);
    viewer.setOverlay(true);
    if (tool !== "select") marks.select(undefined);
  }
  function pickLabel(label: string): void {
    setPickedLabel(createLabel(label));
    if (selected !== undefined) marks.update(selected, createLabel(label), `${selected} label`);
  }
  function typeDigit(digit: number, time: number): void {
    const combinedNumber = typedNumber.current.number * 10 + digit;
    const number =
      time - typedNumber.current.time < DIGIT_TIMEOUT_MS && labels?.[combinedNumber - 1] ? combinedNumber : digit;
    typedNumber.current = { number, time };
    const label = labels?.[number - 1];
    if (label) pickLabel(label);
  }
  function actionFor(event: KeyPress): (() => void) | undefined {
    const key = event.key.toLowerCase();
    if (event.ctrlKey || event.metaKey) return { z: event.shiftKey ? redo : undo, y: redo }[key];
    if (/^\d$/.test(key)) return () => typeDigit(Number(key), event.timeStamp);
    if (key === "escape") return () => (corners.length > 0 ? setCorners([]) : marks.select(undefined));
    if (key === "delete" || key === "backspace") return corners.length > 0 ? undo : remove;
    if (key === "enter" && corners.length > 0) return closePolygon;
    const tool = TOOLS[key];
    return tool && (() => pickTool(tool));
  }
  return {
    ...{ tool, pickTool, pickLabel, corners, setCorners, closePolygon, add, remove, undo, redo, actionFor },
    label: selected === undefined ? label : selectedMark && labelOf(selectedMark),
  };
}
