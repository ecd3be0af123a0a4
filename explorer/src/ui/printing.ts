/** Whether the page is being printed. */
import { useSyncExternalStore } from "react";

const PRINT_MEDIA = matchMedia("print");
let isBeingPrinted = false;
addEventListener("beforeprint", () => (isBeingPrinted = true));
addEventListener("afterprint", () => (isBeingPrinted = false));

function subscribe(onChange: () => void): () => void {
  const controller = new AbortController();
  PRINT_MEDIA.addEventListener("change", onChange, controller);
  addEventListener("beforeprint", onChange, controller);
  addEventListener("afterprint", onChange, controller);
  return () => controller.abort();
}

/**
 * Returns whether the page is being printed. Use it for text that must differ on paper, because a style sheet can only
 * hide whole elements.
 */
export function usePrinting(): boolean {
  return useSyncExternalStore(subscribe, () => isBeingPrinted || PRINT_MEDIA.matches);
}
