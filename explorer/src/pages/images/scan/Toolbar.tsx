/** The editor's buttons for tools and labels. */
import type { ReactElement } from "react";
import { useText } from "../../../text";
import { Button } from "../../../ui/fields";
import { Swatch } from "./Outline";
import css from "./scan.module.css";
import type { TableChoice } from "./table";
import { TOOLS, type Tools } from "./tools";

/** With more labels than this, the toolbar shows a drop-down list instead of one button per label. */
const MAX_BUTTONS = 24;

interface Props {
  tools: Tools;
  choice: TableChoice;
}

export function Toolbar({ tools, choice }: Props): ReactElement {
  const t = useText("scan", "common");
  return (
    <>
      <div className={css.bar}>
        <div className={css.group} role="group" aria-label={t("tools")}>
          {Object.entries(TOOLS).map(([key, it]) => (
            <Button
              key={it}
              aria-pressed={it === tools.tool}
              aria-keyshortcuts={key}
              onClick={() => tools.pickTool(it)}
            >
              <kbd aria-hidden>{key.toUpperCase()}</kbd> {t(`tool.${it}`)}
            </Button>
          ))}
        </div>
        <div className={css.group}>
          {/* Use `aria-disabled`: a `disabled` button would lose the focus, and the shortcuts would stop working. */}
          {Object.entries({ undo: tools.undo, redo: tools.redo, delete: tools.remove }).map(([name, action]) => (
            <Button key={name} aria-disabled={!action} onClick={action}>
              {t(name as "undo")}
            </Button>
          ))}
        </div>
        <small className={css.hint}>{t(`hint.${tools.tool}`)}</small>
      </div>
      {choice.labels && (
        <div className={css.labels} role="group" aria-label={t("labels")}>
          <LabelPicker {...{ tools, choice }} />
        </div>
      )}
    </>
  );
}

function LabelPicker({ tools, choice: { labels = [], classes, availableTables } }: Props): ReactElement {
  const t = useText("scan", "common");
  if (labels.length === 0) return <small>{t(availableTables.length > 0 ? "chooseTable" : "noLabels")}</small>;
  if (labels.length > MAX_BUTTONS) {
    return (
      <>
        <Swatch colour={classes.colour(tools.label ?? "")} />
        <select aria-label={t("label")} value={tools.label} onChange={(it) => tools.pickLabel(it.target.value)}>
          <option value="">{t("label")}</option>
          {labels.map((it, index) => (
            <option key={it} value={it}>{`${index + 1} ${classes.fullName(it)}`}</option>
          ))}
        </select>
      </>
    );
  }
  return (
    <>
      {labels.map((label, index) => (
        <Button
          key={label}
          title={classes.fullName(label)}
          aria-pressed={label === tools.label}
          onClick={() => tools.pickLabel(label)}
        >
          <kbd>{index + 1}</kbd> <Swatch colour={classes.colour(label)} /> <span>{classes.name(label)}</span>
        </Button>
      ))}
    </>
  );
}
