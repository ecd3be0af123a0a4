/** Language and appearance, which the browser remembers. */
import { type ReactElement, useState } from "react";
import { type Language, LANGUAGES, setLanguage, useLanguage, useText } from "../text";
import { Select } from "../ui/fields";
import { messages } from "./messages";

const chosenTheme = (): string => localStorage.getItem("theme") ?? "system";

export function applyTheme(): void {
  const system = matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light";
  document.documentElement.dataset.theme = chosenTheme() === "system" ? system : chosenTheme();
}

export function Preferences(): ReactElement {
  const t = useText(messages);
  const [theme, setTheme] = useState(chosenTheme);
  function choose(chosen: string): void {
    localStorage.setItem("theme", chosen);
    setTheme(chosen);
    applyTheme();
  }
  const themes = ["system", "light", "dark"].map((it) => [it, t.code("theme", it)] as const);
  return (
    <>
      <Select
        label={t("language")}
        options={Object.entries(LANGUAGES)}
        blank={false}
        value={useLanguage()}
        onChange={(it) => setLanguage(it as Language)}
      />
      <Select label={t("theme")} options={themes} blank={false} value={theme} onChange={choose} />
    </>
  );
}
