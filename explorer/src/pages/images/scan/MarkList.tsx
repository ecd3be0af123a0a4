/** The user's marks (labelled boxes and polygons) as a list, in which they can be edited without a mouse. */
import { type ComponentProps, type ReactElement, useRef, useState } from "react";
import { useLanguage, useText } from "../../../text";
import { readNumber, writeNumber } from "../../../text/numbers";
import { Empty } from "../../../ui/feedback";
import { Button, Input, Select } from "../../../ui/fields";
import { Actions } from "../../../ui/layout";
import type { DraftMark, Marks } from "./draft";
import { boxAround, cornersText, DECIMAL, parseCorners, polygonThrough, problemOf, type Shape, snap } from "./geometry";
import { ShowButton } from "./Objects";
import css from "./scan.module.css";
import type { TableChoice } from "./table";
import type { Viewer } from "./viewer";

interface Props {
  viewer: Viewer;
  marks: Marks;
  /** The label table that is chosen for this scan. It lists the labels that a mark can have. */
  choice: TableChoice;
}

export function MarkList({ onAdd, ...props }: Props & { onAdd: (shape: Shape) => void }): ReactElement {
  const t = useText("scan");
  const { viewer, marks } = props;
  const [addedIndex, setAddedIndex] = useState<number>();
  const addBoxButton = useRef<HTMLButtonElement>(null);
  /** Adds a shape in the middle of the visible area. */
  function add(createShape: typeof boxAround): void {
    const { pane, view, toImage } = viewer;
    const point = (x: number, y: number) => snap(toImage({ x: x * pane.width, y: y * pane.height }), view);
    setAddedIndex(marks.all.length);
    onAdd(createShape([point(0.5, 0.4), point(0.6, 0.6), point(0.4, 0.6)]));
  }
  function remove(index: number): void {
    marks.remove(index);
    setAddedIndex(undefined);
    addBoxButton.current?.focus();
  }
  function removeAll(): void {
    marks.set([]);
    marks.select(undefined);
    setAddedIndex(undefined);
    addBoxButton.current?.focus();
  }
  return (
    <div className={css.list}>
      {marks.all.length === 0 && <Empty>{t("noShapes")}</Empty>}
      {marks.all.map((mark, index) => (
        <Row key={index} {...props} {...{ mark, index }} focus={index === addedIndex} onRemove={() => remove(index)} />
      ))}
      <Actions>
        <Button ref={addBoxButton} onClick={() => add(boxAround)}>
          {t("addBox")}
        </Button>
        <Button onClick={() => add(polygonThrough)}>{t("addPolygon")}</Button>
        {marks.all.length > 0 && <Button onClick={removeAll}>{t("deleteAll")}</Button>}
      </Actions>
    </div>
  );
}

function Row(props: Props & { mark: DraftMark; index: number; focus: boolean; onRemove: () => void }): ReactElement {
  const { viewer, marks, mark, index } = props;
  const { labels, classes, createLabel, labelOf, meaningChangeOf } = props.choice;
  const t = useText("scan", "common");
  const { shape } = mark;
  const view = viewer.views[mark.image];
  const problem = view ? problemOf(shape, view) : "outside";
  const error = problem && t(`problem.${problem}`, { width: view?.width ?? 0, height: view?.height ?? 0 });
  const name = t("shapeNo", { number: index + 1 });
  const language = useLanguage();
  const meaningChange = meaningChangeOf(mark);
  const meaningError =
    meaningChange &&
    t("otherMeaning", {
      code: mark.label,
      before: meaningChange.before.description ?? t("undescribed"),
      now: meaningChange.now.description ?? t("undescribed"),
    });
  const labelProps = {
    label: t("label"),
    required: true,
    autoFocus: props.focus,
    value: labelOf(mark),
    onChange: (label: string) => marks.update(index, createLabel(label), `${index} label`),
  };
  return (
    <fieldset
      className={css.row}
      aria-label={name}
      data-selected={index === marks.selected || undefined}
      onFocus={() => marks.select(index)}
    >
      <div>
        <ShowButton viewer={viewer} marks={[mark]} text={name} />
        {viewer.views.length > 1 && <small>{t("viewNo", { number: mark.image + 1 })}</small>}
      </div>
      {labels ? (
        <Select
          {...labelProps}
          ref={(select) => select?.setCustomValidity(meaningError ?? "")}
          error={meaningError}
          options={[...new Set([...labels, mark.label])].filter(Boolean).map((it) => [it, classes.fullName(it)])}
        />
      ) : (
        <Input {...labelProps} maxLength={64} />
      )}
      <div className={css.coordinates}>
        {shape.box ? (
          (["x", "y", "width", "height"] as const).map((property) => (
            <ShapeField
              key={property}
              label={t(`box.${property}`)}
              inputMode="decimal"
              shape={shape}
              print={(it) => writeNumber(it.box?.[property] ?? "", language)}
              parse={(text) => {
                const [number = "", alternative] = readNumber(text, language);
                return DECIMAL.test(number) && !alternative ? { box: { ...shape.box, [property]: number } } : undefined;
              }}
              parseErrorText={t("notDecimal")}
              problem={error}
              onShape={(shape) => marks.update(index, { shape }, `${index} ${property}`)}
            />
          ))
        ) : (
          <ShapeField
            label={t("corners")}
            shape={shape}
            print={cornersText}
            parse={parseCorners}
            parseErrorText={t("notCorners")}
            problem={error}
            onShape={(shape) => marks.update(index, { shape }, `${index} corners`)}
          />
        )}
      </div>
      <Button onClick={props.onRemove}>{t("delete")}</Button>
      {error && <strong>{error}</strong>}
    </fieldset>
  );
}

interface ShapeFieldProps extends Pick<ComponentProps<typeof Input>, "label" | "inputMode"> {
  shape: Shape;
  print: (shape: Shape) => string;
  parse: (text: string) => Shape | undefined;
  /** The error message to show if the text cannot be parsed. */
  parseErrorText: string;
  /** An error message about the whole shape, for example that it is outside the image. */
  problem?: string;
  onShape: (shape: Shape) => void;
}

/** A field of a shape. Text that does not parse stays in the field, and stops the form from being sent. */
function ShapeField({
  shape,
  print,
  parse,
  parseErrorText,
  problem,
  onShape,
  ...field
}: ShapeFieldProps): ReactElement {
  // `typed.text` is the user's input, and `typed.value` is the printed shape after that input. If the shape later
  // differs from `typed.value`, for example after a drag, the field shows the shape instead of the input.
  const [typed, setTyped] = useState<{ text: string; value: string }>();
  const text = typed?.value === print(shape) ? typed.text : print(shape);
  const error = text === print(shape) || parse(text) ? undefined : parseErrorText;
  function change(text: string): void {
    const parsed = parse(text);
    setTyped({ text, value: print(parsed ?? shape) });
    if (parsed) onShape(parsed);
  }
  return (
    <Input
      {...field}
      ref={(input) => input?.setCustomValidity(error ?? problem ?? "")}
      value={text}
      error={error}
      onChange={change}
    />
  );
}
