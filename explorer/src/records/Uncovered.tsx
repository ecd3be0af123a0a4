/** The badge for a partner's record that is no longer covered by any agreement. */
import type { ReactElement } from "react";
import type { Schemas } from "../api/client";
import { useText } from "../text";
import { Status } from "../ui/marks";

export function Uncovered({ sharing }: { sharing: Schemas["Sharing"] | null | undefined }): ReactElement | null {
  const t = useText("records");
  if (sharing?.agreements.length !== 0) return null;
  return (
    <div>
      <Status tone="suspended">{t("state.uncovered")}</Status>
    </div>
  );
}
