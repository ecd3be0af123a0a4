/** The fingerprint of a trust file, and the download of this browser's pinned trust file. */
import { type Trust, trustFingerprint } from "precinto";
import type { ReactElement, ReactNode } from "react";
import { baseUrl } from "../api/client";
import { useText } from "../text";
import { Button } from "../ui/fields";
import { download } from "../ui/files";
import { Hash } from "../ui/marks";
import { pinnedTrust } from "./trust";

/** Returns the trust file's fingerprint as items for the `Facts` component. */
export function useFingerprints(trust: Trust | undefined): [string, ReactNode][] {
  const t = useText("proof");
  const value = trust && (
    <>
      <Hash value={trustFingerprint(trust)} showInFull />
      <br />
      <small>{t("compareTrust")}</small>
    </>
  );
  return [[t("trustFingerprint"), value]];
}

/** Download links for the offline verifier's two inputs: the trust file, and a proof of the members' names. */
export function DownloadTrust(): ReactElement {
  const t = useText("proof");
  return (
    <>
      <Button kind="link" onClick={async () => download("trust.json", (await pinnedTrust()).text)}>
        {t("downloadTrust")}
      </Button>
      <a href={`${baseUrl}/v1/members/proof`} download="members.precinto">
        {t("downloadNames")}
      </a>
    </>
  );
}
