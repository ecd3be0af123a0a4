/**
 * Loads a section's code on first use. Avoids `React.lazy`, which would show the loading indicator for at least 300 ms.
 */
import { type ComponentType, type ReactElement, useEffect, useState } from "react";
import { Loading } from "../ui/feedback";
import type { Section } from "./sections";

const pages = new Map<Section, ComponentType>();

export function SectionPage({ section }: { section: Section }): ReactElement {
  const [outcome, setOutcome] = useState<{ error?: unknown }>();
  useEffect(() => {
    if (pages.has(section)) return;
    section.load().then(
      (module) => {
        pages.set(section, module.default);
        setOutcome({});
      },
      (error: unknown) => setOutcome({ error }),
    );
  }, [section]);
  if (outcome?.error) throw outcome.error;
  const Page = pages.get(section);
  return Page ? <Page /> : <Loading />;
}
