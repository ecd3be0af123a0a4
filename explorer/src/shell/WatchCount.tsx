/** The number of changes and findings that the account has not dismissed. */
import { useQuery } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { Link } from "wouter";
import { countNotices, NOTICE_COUNTS } from "../shared/watching";
import { useFormat, useText } from "../text";
import css from "./watch.module.css";

export function WatchCount(): ReactElement {
  const t = useText("watch");
  const format = useFormat();
  const { data } = useQuery(NOTICE_COUNTS);
  const count = data ? countNotices(data) : 0;
  const label = t("count", { count });
  return (
    <span className={css.count} aria-live="polite">
      {count > 0 && (
        <Link href="/" aria-label={label} title={label}>
          <svg viewBox="0 0 16 16" aria-hidden>
            <path d="M2.5 12h11L12 9.5V6a4 4 0 00-8 0v3.5zM6.5 14.5h3" />
          </svg>
          {format.number(count)}
        </Link>
      )}
    </span>
  );
}
