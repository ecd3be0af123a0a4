/** Whether the page is being printed. */
import { useSyncExternalStore } from "react";

const PRINT = matchMedia("print");
let isBeingPrinted = false;
addEventListener("beforeprint", () => (isBeingPrinted = true));
addEventListener("afterprint", () => (isBeingPrinted = false));

function subscribe(onChange: () => void): () => void {
  const stop = new AbortController();
  PRINT.addEventListener("change", onChange, stop);
  addEventListener("beforeprint", onChange, stop);
  addEventListener("afterprint", onChange, stop);
  return () => stop.abort();
}

/**
 * Returns whether the page is being printed. Use it for text that must differ on paper, because a style sheet can only
 * hide whole elements.
 */
export function usePrinting(): boolean {
  return useSyncExternalStore(subscribe, () => isBeingPrinted || PRINT.matches);
}
