/** Links to the manual that the node serves. They open a new tab, so that forms keep their input. */
import type { ReactElement, ReactNode } from "react";
import { useLanguage } from "../text";
import { servedPath, translated } from "../text/manual";

/** The sources of the manual's pages. `build.ts` defines this constant. */
declare const MANUAL: string[];

/** Leads to a page, in the explorer's language if the page has that translation. */
export function ManualLink({ source, children }: { source: string; children: ReactNode }): ReactElement {
  const own = translated(source, useLanguage().code);
  return (
    <a href={`/manual/${servedPath(MANUAL.includes(own) ? own : source)}`} target="_blank" rel="help">
      {children}
    </a>
  );
}

/** Shows a message from the node. Each path or file name of a manual page in the message becomes a link. */
export function Hint({ children }: { children: string }): ReactNode {
  return children.split(/([\w/-]{1,80}\.md)\b/).map((part, at) => {
    const source = at % 2 === 1 && MANUAL.find((it) => `/${it}`.endsWith(`/${part}`));
    if (!source) return part;
    return (
      <ManualLink key={at} source={source}>
        {part}
      </ManualLink>
    );
  });
}
