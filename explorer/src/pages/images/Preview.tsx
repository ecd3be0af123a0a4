/** Shows the preview of one image, or the reason why there is none. Loading a preview counts as a read of the file. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, type ReactNode, useState } from "react";
import { api, ApiError, baseUrl, ok } from "../../api/client";
import { type } from "../../records/scans/scans";
import { useText } from "../../text";
import css from "./images.module.css";
import { hasPreview } from "./library";

interface Props {
  member: string;
  id: string;
  image: { sha256: string; format: string };
  width: number;
  /** Drawn over the image. */
  children?: ReactNode;
}

export function Preview({ member, id, image: { sha256, format }, width, children }: Props): ReactElement {
  const t = useText("images");
  const [failures, setFailures] = useState(0);
  // An `<img>` element does not report why it failed. After a failure, repeat the request here to get the error code.
  const { error, isPending } = useQuery({
    queryKey: ["preview", member, id, sha256, width],
    enabled: failures > 0,
    gcTime: 0,
    retry: (count, error) => count < 2 && error instanceof ApiError && error.code === "overloaded",
    queryFn() {
      // The imported `type` is the record type of scans.
      const params = { path: { type, id, sha256 }, query: { member, width } };
      return ok(api.GET("/v1/records/{type}/{id}/files/{sha256}", { params, parseAs: "blob" })).then(() => true);
    },
  });
  function unavailableReason(): string | undefined {
    if (!hasPreview(format)) return t("otherFormat", { format: format.toUpperCase() });
    if (failures === 0) return undefined;
    if (isPending) return "…";
    const code = error instanceof ApiError ? error.code : "";
    if (t.has(`absent.${code}`)) return t.code("absent", code);
    return error || failures > 1 ? t("noPreview") : undefined;
  }
  const reason = unavailableReason();
  const source = `${baseUrl}/v1/records/${type}/${id}/files/${sha256}?${new URLSearchParams({ member, width: `${width}` })}`;
  return (
    <span className={css.preview}>
      {reason ?? (
        <>
          <img loading="lazy" decoding="async" alt="" src={source} onError={() => setFailures(failures + 1)} />
          {children}
        </>
      )}
    </span>
  );
}
