/** The chosen language. Each file in `locales/` is one language, and the browser loads only the chosen file. */
import type { Messages as VerifierMessages } from "precinto";
import { useSyncExternalStore } from "react";
import type english from "../../locales/en.json";

/** The messages of one language, by section and key. The English file defines which keys exist. */
export type Messages = Omit<typeof english, "language">;

/**
 * The `language` object of a locale file. `code` is the file's name without its extension, and `url` is the file's URL.
 */
export type Language = (typeof english)["language"] & { code: string; url: string };

/** `build.ts` defines this constant from the files that it finds. English is first. */
declare const LOCALES: [Language, ...Language[]];
export const LANGUAGES = LOCALES;

interface LoadedLanguage {
  language: Language;
  messages: Messages;
  /** The messages with which the verifier describes a file. */
  verifier: VerifierMessages;
}

let current: LoadedLanguage;
let latestRequestId = 0;
const listeners = new Set<() => void>();

/** Returns the stored choice, or else the first available language of the browser. "pt-BR" also matches `pt.json`. */
export function preferredLanguage(): Language {
  const tags = [localStorage.getItem("language") ?? "", ...navigator.languages];
  const codes = tags.flatMap((tag) => [tag, tag.split("-")[0]]);
  return codes.flatMap((code) => LANGUAGES.filter((it) => it.code === code))[0] ?? LANGUAGES[0];
}

/**
 * Loads a language and renders the pages in it. If the request fails, the current language stays and the promise is
 * rejected. If a later call has chosen another language meanwhile, this call has no effect and returns false.
 */
export async function loadLanguage(language: Language): Promise<boolean> {
  const requestId = ++latestRequestId;
  try {
    const response = await fetch(language.url);
    if (!response.ok) throw new Error(`failed to load ${language.url}: status ${response.status}`);
    const texts = (await response.json()) as Omit<LoadedLanguage, "language">;
    if (requestId !== latestRequestId) return false;
    current = { language, ...texts };
  } catch (error) {
    if (requestId !== latestRequestId) return false;
    throw error;
  }
  document.documentElement.lang = language.code;
  for (const listener of listeners) listener();
  return true;
}

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/**
 * Returns the current language and its messages. They are always available, because `main.tsx` loads them before it
 * renders the application.
 */
export const useLoadedLanguage = (): LoadedLanguage => useSyncExternalStore(subscribe, () => current);

export const useLanguage = (): Language => useLoadedLanguage().language;
