import type { QueryKey } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { queries } from "../api/client";
import { refreshPage, useOutdated } from "../api/live";
import { useText } from "../text";
import { Button } from "./fields";
import css from "./ui.module.css";

/** Warns that `list` may be out of date, and offers a refresh. Without `list`, the warning applies to the page. */
export function Outdated({ list }: { list?: QueryKey }): ReactElement | false {
  const c = useText("common");
  const reason = useOutdated(list);
  return (
    reason && (
      <p className={css.outdated} data-page={!list} role="status">
        {c(reason)}{" "}
        <Button kind="link" onClick={() => (list ? queries.resetQueries({ queryKey: list }) : refreshPage())}>
          {c("refresh")}
        </Button>
      </p>
    )
  );
}
