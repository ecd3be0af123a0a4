/** The fields that a correction changed. */
import type { ReactElement } from "react";
import { useText } from "../text";
import type { Version } from "./History";
import type { Json } from "./json";
import css from "./records.module.css";
import { useWords } from "./words";

export function Changes({ version }: { version: Pick<Version, "changes" | "more_changes"> }): ReactElement {
  const t = useText("records");
  const words = useWords();
  // Omit the entry time and the author, because the surrounding table row already shows them.
  const changes =
    version.changes?.filter((it) => it.pointer !== "/entered" && it.pointer !== "/author/pseudonym") ?? [];
  if (changes.length === 0) return <>{t("corrected")}</>;
  return (
    <ul className={css.changes}>
      {changes.map(({ pointer, before, after }) => (
        <li key={pointer}>
          {words.path(pointer)}: {before !== undefined && <del>{words.value(pointer, before as Json)}</del>}{" "}
          {after !== undefined && <ins>{words.value(pointer, after as Json)}</ins>}
        </li>
      ))}
      {version.more_changes ? <li>{t("moreChanges", { count: version.more_changes })}</li> : null}
    </ul>
  );
}
