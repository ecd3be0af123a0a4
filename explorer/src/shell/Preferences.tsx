/** Language and appearance, which the browser remembers. */
import { type ReactElement, useState } from "react";
import { useLanguage, useText } from "../text";
import { LANGUAGES, loadLanguage } from "../text/language";
import { Select } from "../ui/fields";

const chosenTheme = (): string => localStorage.getItem("theme") ?? "system";

export function applyTheme(): void {
  const system = matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light";
  document.documentElement.dataset.theme = chosenTheme() === "system" ? system : chosenTheme();
}

function LanguageSelect(): ReactElement {
  const t = useText("shell");
  const currentLanguage = useLanguage();
  const [loadingCode, setLoadingCode] = useState<string>();
  const [hasFailed, setFailed] = useState(false);
  async function choose(code: string): Promise<void> {
    setLoadingCode(code);
    setFailed(false);
    try {
      // `loadLanguage` returns false if the user has chosen another language meanwhile.
      if (!(await loadLanguage(LANGUAGES.find((it) => it.code === code) ?? currentLanguage))) return;
      localStorage.setItem("language", code);
    } catch {
      setFailed(true);
    }
    setLoadingCode(undefined);
  }
  return (
    <Select
      label={t("language")}
      options={LANGUAGES.map((it) => [it.code, it.name])}
      blank={false}
      value={loadingCode ?? currentLanguage.code}
      error={hasFailed ? t("languageFailed") : undefined}
      onChange={(code) => void choose(code)}
    />
  );
}

export function Preferences(): ReactElement {
  const t = useText("shell");
  const [theme, setTheme] = useState(chosenTheme);
  function choose(newTheme: string): void {
    localStorage.setItem("theme", newTheme);
    setTheme(newTheme);
    applyTheme();
  }
  const themes = ["system", "light", "dark"].map((it) => [it, t.code("theme", it)] as const);
  return (
    <>
      <LanguageSelect />
      <Select label={t("theme")} options={themes} blank={false} value={theme} onChange={choose} />
    </>
  );
}
