/** Links to the manual that the node serves. They open a new tab, so that forms keep their input. */
import type { ReactElement, ReactNode } from "react";
import { useLanguage } from "../text";
import { servedPath, translatedPath } from "../text/manual";

/** The paths of the manual's Markdown files. `build.ts` defines this constant. */
declare const MANUAL: string[];

/** A link to a manual page. It opens the translation in the user's language, if there is one. */
export function ManualLink({ source, children }: { source: string; children: ReactNode }): ReactElement {
  const translatedSource = translatedPath(source, useLanguage().code);
  return (
    <a
      href={`/manual/${servedPath(MANUAL.includes(translatedSource) ? translatedSource : source)}`}
      target="_blank"
      rel="help"
    >
      {children}
    </a>
  );
}

/** Shows a message from the node. Each path or file name of a manual page in the message becomes a link. */
export function Hint({ children }: { children: string }): ReactNode {
  return children.split(/([\w/-]{1,80}\.md)\b/).map((part, index) => {
    // `split` puts the captured paths at the odd positions.
    const source = index % 2 === 1 && MANUAL.find((it) => `/${it}`.endsWith(`/${part}`));
    if (!source) return part;
    return (
      <ManualLink key={index} source={source}>
        {part}
      </ManualLink>
    );
  });
}
