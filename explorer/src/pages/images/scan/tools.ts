/** The editor's drawing tools, and the keys that operate them. */
import { type KeyboardEvent as ReactKeyboardEvent, useRef, useState } from "react";
import type { Marks } from "./draft";
import { type Point, polygonThrough, problemOf, type Shape } from "./geometry";
import type { Label, TableChoice } from "./table";
import type { Viewer } from "./viewer";

export type Tool = "select" | "box" | "polygon";
export type KeyPress = KeyboardEvent | ReactKeyboardEvent;

export const TOOLS: Record<string, Tool> = { v: "select", b: "box", p: "polygon" };
/** Digits that follow each other within this time form one label number. */
const DIGITS_MS = 700;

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

export function useTools(viewer: Viewer, marks: Marks, { labels, labelled, labelOf }: TableChoice): Tools {
  const [tool, setTool] = useState<Tool>("box");
  const [picked, setPicked] = useState<Label>({ label: "" });
  const [open, setOpen] = useState({ image: 0, corners: [] as Point[] });
  const digits = useRef({ number: 0, time: 0 });
  // The user may have switched to another table after picking the label.
  const label = labels?.includes(picked.label) ? labelOf(picked) : "";
  const corners = open.image === viewer.index ? open.corners : [];
  const setCorners = (corners: Point[]): void => setOpen({ image: viewer.index, corners });
  const { selected, redo } = marks;
  const selectedMark = selected === undefined ? undefined : marks.all[selected];
  const remove = selected === undefined ? undefined : () => marks.remove(selected);
  const undo = corners.length > 0 ? () => setCorners(corners.slice(0, -1)) : marks.undo;

  /** A shape without a label stays selected, so that the next number key labels it. */
  function add(shape: Shape): void {
    marks.set([...marks.all, { image: viewer.index, ...labelled(label), shape }]);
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
    setPicked(labelled(label));
    if (selected !== undefined) marks.update(selected, labelled(label), `${selected} label`);
  }
  function typeDigit(digit: number, time: number): void {
    const longer = digits.current.number * 10 + digit;
    const number = time - digits.current.time < DIGITS_MS && labels?.[longer - 1] ? longer : digit;
    digits.current = { number, time };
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
