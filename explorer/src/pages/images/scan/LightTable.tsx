/** The light table, which is the X-ray image viewer: one or two panes that share the view and its display settings. */
import { type ReactElement, type ReactNode, useState } from "react";
import { ApiError, baseUrl } from "../../../api/client";
import { useSession } from "../../../api/session";
import { type } from "../../../records/scans/scans";
import { useFormat, useText } from "../../../text";
import { ErrorNote, Loading, Note } from "../../../ui/feedback";
import { Button, Check } from "../../../ui/fields";
import { Stack } from "../../../ui/layout";
import type { Point } from "./geometry";
import { Pane, ZOOM_STEP } from "./Pane";
import { MAX_CONTRAST, type Pixels, valuesAt, windowOf } from "./pixels";
import css from "./scan.module.css";
import type { Viewer } from "./viewer";

export const LIGHT_TABLE_ID = "light-table";

interface Props {
  viewer: Viewer;
  /** One entry for each pane. `shapes` holds SVG elements, in the pane's coordinates. */
  panes: { title?: ReactNode; shapes: ReactNode }[];
  /** The editor's tools. If they are present, a pane takes the keyboard focus when it appears. */
  tools?: ReactNode;
  /** The name of the light table, if the page has a second one. */
  secondName?: string;
}

export function LightTable({ viewer, panes, tools, secondName }: Props): ReactElement {
  const t = useText("scan", "images");
  const format = useFormat();
  const { id, view, views, index, pixels: query } = viewer;
  const [pointer, setPointer] = useState<Point>();
  const pixels = query?.data;
  const name = (viewIndex: number): string =>
    [t("viewNo", { number: viewIndex + 1 }), t.code("view", views[viewIndex]?.view ?? "")].filter(Boolean).join(": ");
  const facts = [
    `${view.format.toUpperCase()}, ${view.width} × ${view.height}`,
    view.bit_depth && t("bits", { bits: view.bit_depth }),
    view.energies && `${view.energies.map((it) => format.number(it)).join(" / ")} keV`,
    view.resolution && `${format.number(Number(view.resolution))} mm/px`,
  ];
  return (
    <Stack>
      {pixels?.hasSizeMismatch && (
        <Note tone="ended">
          {t("contradicts", {
            recorded: `${view.width} × ${view.height}`,
            found: `${pixels.width} × ${pixels.height}`,
          })}
        </Note>
      )}
      {pixels?.exceedsDepth && <Note tone="ended">{t("exceedsDepth", { bits: view.bit_depth ?? 16 })}</Note>}
      <section
        id={secondName ? undefined : LIGHT_TABLE_ID}
        className={css.table}
        aria-label={secondName ?? t("lightTable")}
      >
        <div className={css.bar}>
          {views.length > 1 && (
            <select
              aria-label={t("view")}
              value={index}
              onChange={(event) => viewer.choose(Number(event.target.value))}
            >
              {views.map((_, index) => (
                <option key={index} value={index}>
                  {name(index)}
                </option>
              ))}
            </select>
          )}
          {pixels && <Controls viewer={viewer} />}
        </div>
        {pixels && tools}
        {pixels ? (
          <div className={css.panes}>
            {panes.map(({ title, shapes }, paneIndex) => (
              <div key={paneIndex}>
                {title && <div className={css.title}>{title}</div>}
                <Pane viewer={viewer} pixels={pixels} label={name(index)} focus={Boolean(tools)} onPoint={setPointer}>
                  {viewer.showsOverlay && shapes}
                </Pane>
              </div>
            ))}
          </div>
        ) : (
          <div className={css.absent}>
            <ImagePlaceholder viewer={viewer} />
          </div>
        )}
        <div className={css.readings}>
          <span>{facts.filter(Boolean).join(" · ")}</span>
          {pixels && <PixelReadout viewer={viewer} pixels={pixels} pointer={pointer} />}
          <a
            href={`${baseUrl}/v1/records/${type}/${id.id}/files/${view.sha256}?member=${id.member}`}
            download
            hidden={errorCodeOf(query) === "unknown-file"}
          >
            {t("original")}
          </a>
        </div>
      </section>
      {pixels && !pixels.hasSizeMismatch && pixels.width < view.width && (
        <small>{t("reduced", { size: `${pixels.width} × ${pixels.height}` })}</small>
      )}
    </Stack>
  );
}

const errorCodeOf = (pixels: Viewer["pixels"]): string => (pixels?.error instanceof ApiError ? pixels.error.code : "");

function ImagePlaceholder({ viewer: { id, pixels, view } }: { viewer: Viewer }): ReactElement {
  const t = useText("scan");
  const { member } = useSession();
  if (!pixels) return <p>{t("otherFormat", { format: view.format.toUpperCase() })}</p>;
  if (!pixels.error) return <Loading />;
  if (errorCodeOf(pixels) === "unknown-file") return <p>{t("notServed")}</p>;
  if (errorCodeOf(pixels) === "file-not-here" && id.member === member) return <p>{t("notUploaded")}</p>;
  return (
    <ErrorNote error={pixels.error} retry={errorCodeOf(pixels) === "no-preview" ? undefined : () => pixels.refetch()} />
  );
}

function Controls({ viewer }: { viewer: Viewer }): ReactElement {
  const t = useText("scan", "images");
  const format = useFormat();
  const { levels, adjust } = viewer;
  // The slider moves `levels.centre`, the value that is shown as middle grey. A higher centre darkens a normal image,
  // but brightens an inverted one. The sign therefore changes, so that moving the slider right always brightens.
  const brightnessScale = levels.invert ? 200 : -200;
  return (
    <>
      <div className={css.group}>
        <Button aria-label={t("zoomOut")} title={t("zoomOut")} onClick={() => viewer.zoomBy(1 / ZOOM_STEP)}>
          −
        </Button>
        <span className={css.scale}>{format.number(viewer.scale, { style: "percent" })}</span>
        <Button aria-label={t("zoomIn")} title={t("zoomIn")} onClick={() => viewer.zoomBy(ZOOM_STEP)}>
          +
        </Button>
      </div>
      <label className={css.group}>
        {t("brightness")}
        <input
          type="range"
          min={-100}
          max={100}
          // Use finer steps at high contrast, where only a narrow range of values is visible.
          step={2 ** -Math.max(-1, Math.floor(levels.contrast / 10) - 2)}
          value={(levels.centre - 0.5) * brightnessScale}
          onChange={(event) => adjust({ centre: 0.5 + event.target.valueAsNumber / brightnessScale })}
        />
      </label>
      <label className={css.group}>
        {t("contrast")}
        <input
          type="range"
          min={-10}
          max={MAX_CONTRAST}
          value={levels.contrast}
          onChange={(event) => adjust({ contrast: event.target.valueAsNumber })}
        />
      </label>
      <div className={css.group}>
        <Button title={t("autoHint")} onClick={viewer.autoLevels}>
          {t("auto")}
        </Button>
        <Button aria-pressed={levels.invert} onClick={() => adjust({ invert: !levels.invert })}>
          {t("invert")}
        </Button>
        <Button onClick={viewer.reset}>{t("reset")}</Button>
      </div>
      <Check label={t("annotations")} checked={viewer.showsOverlay} onChange={viewer.setOverlay} />
    </>
  );
}

function PixelReadout({ viewer, pixels, pointer }: { viewer: Viewer; pixels: Pixels; pointer?: Point }): ReactElement {
  const t = useText("scan");
  const { view } = viewer;
  const [from = 0, to = 0] = windowOf(pixels, viewer.levels).map(Math.round);
  const isPointerInImage =
    pointer && pointer.x >= 0 && pointer.y >= 0 && pointer.x < view.width && pointer.y < view.height;
  return (
    <>
      <span>{t("window", { from, to })}</span>
      <span className={css.pointer}>
        {isPointerInImage &&
          `x ${Math.floor(pointer.x)}, y ${Math.floor(pointer.y)}: ${valuesAt(pixels, view, pointer).join(" ")}`}
      </span>
    </>
  );
}
