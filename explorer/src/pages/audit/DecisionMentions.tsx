/** The watch lists and the grounds of withholdings that mention a person or a firm. */
import type { ReactElement } from "react";
import { EraseGrounds } from "../../shared/EraseGrounds";
import { useFormat, useText } from "../../text";
import { Note } from "../../ui/feedback";
import type { SearchResult } from "./mentions";

export function DecisionMentions({ result, onErased }: { result: SearchResult; onErased: () => void }): ReactElement {
  const t = useText("request");
  const format = useFormat();
  const names = result.watchLists.map(({ account, identifiers }) =>
    identifiers.length > 0 ? `${account} (${identifiers.join(", ")})` : account,
  );
  return (
    <>
      {names.length > 0 && <Note tone="suspended">{t("watchLists", { names: format.list(names) })}</Note>}
      {result.grounds.map(({ operator, issuer, number, reference, recorded_ms, erasable }) => (
        <Note key={`${operator}/${recorded_ms}`} tone="suspended">
          <p>
            {t("grounds", { number: number ?? operator.slice(0, 8), day: format.day(recorded_ms) })}{" "}
            <bdi>{reference}</bdi>
          </p>
          {erasable && issuer && number && (
            <EraseGrounds member={issuer} number={number} hasPermanent={false} onErased={onErased} />
          )}
        </Note>
      ))}
    </>
  );
}
