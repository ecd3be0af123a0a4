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

/** For a text that differs on paper. A style sheet can only hide a whole element. */
export function usePrinting(): boolean {
  return useSyncExternalStore(subscribe, () => isBeingPrinted || PRINT.matches);
}
