/** The warning that other nodes of the member have not stored a change yet. */
import { type ReactElement, useEffect, useState } from "react";
import { UNCONFIRMED_EVENT, type UnconfirmedWrite } from "../api/client";
import { useText } from "../text";
import { Button } from "../ui/fields";
import css from "./shell.module.css";

/** The warning stays until the user closes it, because the change may revoke someone's access. */
export function UnconfirmedNodes(): ReactElement | null {
  const t = useText("shell", "common");
  const [write, setWrite] = useState<UnconfirmedWrite>();
  useEffect(() => {
    const show = (event: Event): void => setWrite((event as CustomEvent<UnconfirmedWrite>).detail);
    addEventListener(UNCONFIRMED_EVENT, show);
    return () => removeEventListener(UNCONFIRMED_EVENT, show);
  }, []);
  if (!write) return null;
  // A withholding or its lifting reaches every node through the ledger. Only the private grounds of the decision are
  // stored outside the ledger, so only they can be missing at another node.
  const lacksOnlyGrounds = /\/aeo\/withholdings(\/lift)?$/.test(new URL(write.url).pathname);
  const sentences = write.header.split(",").map((item) => {
    const node = parseInt(item);
    if (lacksOnlyGrounds) return t("unconfirmedGrounds", { node });
    return t(item.includes("outdated") ? "unconfirmedOutdated" : "unconfirmed", { node });
  });
  return (
    <p className={`${css.warning} ${css.foremost}`} role="alert">
      {sentences.join(" ")} {!lacksOnlyGrounds && t("unconfirmedAccess")}{" "}
      <Button kind="link" onClick={() => setWrite(undefined)}>
        {t("close")}
      </Button>
    </p>
  );
}
