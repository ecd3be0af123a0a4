/** The fingerprints of a trust file, and the download of the one that this browser keeps current. */
import { toHex, type Trust, trustFingerprint } from "precinto";
import type { ReactElement, ReactNode } from "react";
import { useText } from "../text";
import { Button } from "../ui/fields";
import { download } from "../ui/files";
import { Hash } from "../ui/marks";
import { pinnedTrust } from "./trust";

/** Returns items for `Facts`. */
export function useFingerprints(trust: Trust | undefined): [string, ReactNode][] {
  const t = useText("proof");
  return [
    [t("fingerprint"), trust && <Hash value={toHex(trust.channel)} whole />],
    [
      t("trustFingerprint"),
      trust?.seals && (
        <>
          <Hash value={trustFingerprint(trust)} whole />
          <br />
          <small>{t("compareTrust", { version: trust.seals.length + 1 })}</small>
        </>
      ),
    ],
  ];
}

export function DownloadTrust(): ReactElement {
  return (
    <Button kind="link" onClick={async () => download("trust.json", (await pinnedTrust()).text)}>
      {useText("proof")("downloadTrust")}
    </Button>
  );
}
