/** The warning that other nodes of the member have not stored a change yet. */
import { type ReactElement, useEffect, useState } from "react";
import { UNCONFIRMED_EVENT } from "../api/client";
import { useText } from "../text";
import { Button } from "../ui/fields";
import css from "./shell.module.css";

/** Stays until the user closes it, because the change may be a revocation. */
export function UnconfirmedNodes(): ReactElement | null {
  const t = useText("shell", "common");
  // The HTTP header `Precinto-Unconfirmed-Nodes`, which lists node ids, such as `4, 7;outdated`.
  const [header, setHeader] = useState("");
  useEffect(() => {
    const show = (event: Event): void => setHeader((event as CustomEvent<string>).detail);
    addEventListener(UNCONFIRMED_EVENT, show);
    return () => removeEventListener(UNCONFIRMED_EVENT, show);
  }, []);
  if (!header) return null;
  const sentences = header
    .split(",")
    .map((item) => t(item.includes("outdated") ? "unconfirmedOutdated" : "unconfirmed", { node: parseInt(item) }));
  return (
    <p className={`${css.warning} ${css.foremost}`} role="alert">
      {sentences.join(" ")} {t("unconfirmedAccess")}{" "}
      <Button kind="link" onClick={() => setHeader("")}>
        {t("close")}
      </Button>
    </p>
  );
}
