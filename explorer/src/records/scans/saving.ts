/** Handles the conflict that occurs when two people save the same scan. */
import { ApiError } from "../../api/client";
import { useText } from "../../text";
import { reload } from "../record";
import { SCANS } from "./scans";

/** Returns a handler for a failed save. It explains a conflict with another person, and loads that person's version. */
export function useConflictHandler(onConflict?: () => void): (error: unknown) => Promise<never> {
  const t = useText("scan");
  return async (error) => {
    const code = error instanceof ApiError && error.code;
    if (code !== "not-newest" && code !== "pending-exists") throw error;
    onConflict?.();
    await reload(SCANS);
    throw new Error(t(`conflict.${code}`));
  };
}
