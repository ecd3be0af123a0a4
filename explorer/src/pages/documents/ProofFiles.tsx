/** Offers a proof whose claim the browser's library cannot interpret. It shows no seal, because nothing is verified. */
import { useMutation } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { ApiError } from "../../api/client";
import { pinnedTrust } from "../../proof/trust";
import { useText } from "../../text";
import { common } from "../../text/common";
import { ErrorNote } from "../../ui/feedback";
import { Button } from "../../ui/fields";
import { download } from "../../ui/files";
import { Actions, Stack } from "../../ui/layout";
import { messages } from "./messages";

const ATTEMPTS = 6;

/** `load` returns the proof as an ArrayBuffer. `name` is the file's name without its extension. */
export function ProofFiles({ name, load }: { name: string; load: () => Promise<unknown> }): ReactElement {
  const [t, c] = [useText(messages), useText(common)];
  const { mutate, isPending, error } = useMutation({
    // The members need a second or two to sign a new block.
    retry: (count, error) => count < ATTEMPTS && error instanceof ApiError && error.retryable,
    retryDelay: 1_000,
    mutationFn: async (file: "proof" | "trust") =>
      file === "proof"
        ? download(`${name}.precinto`, (await load()) as ArrayBuffer)
        : download("trust.json", (await pinnedTrust()).text),
  });
  return (
    <Stack>
      <Actions>
        <Button aria-disabled={isPending} onClick={() => isPending || mutate("proof")}>
          {isPending ? c("working") : t("downloadProof")}
        </Button>
        <Button kind="link" onClick={() => mutate("trust")}>
          {t("downloadTrust")}
        </Button>
      </Actions>
      {error && <ErrorNote error={error} />}
      <small>
        {t("proofHint")} <code>precinto verify</code>
      </small>
    </Stack>
  );
}
