/** The account's watch list. */
import { useMutation, useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { refreshLists } from "../../api/live";
import { AuthorizationList } from "../../shared/AuthorizationList";
import { changeWatchList, WATCH_LIST } from "../../shared/watching";
import { useText } from "../../text";
import { announce, ErrorNote, Loaded } from "../../ui/feedback";
import { Button } from "../../ui/fields";
import { FormDialog } from "../../ui/forms";
import { Actions } from "../../ui/layout";
import { WatchedFirms } from "./WatchedFirms";

/** Adds an operator to the watch list, or removes it. */
export function WatchToggle({ operator }: { operator: string }): ReactElement {
  const query = useQuery(WATCH_LIST);
  return query.error ? <ErrorNote error={query.error} /> : <Toggle operator={operator} list={query.data} kind="link" />;
}

function Toggle({ operator, list, kind }: { operator: string; list?: Set<string>; kind?: "link" }): ReactElement {
  const t = useText("watch");
  const isWatched = list?.has(operator);
  const { mutate, isPending, error } = useMutation({
    mutationFn: (add: boolean) => changeWatchList(add ? { add: [operator] } : { remove: [operator] }),
    onSuccess: (_, add) => announce(t(add ? "added" : "removed")),
  });
  const isBusy = isPending || !list;
  return (
    <>
      <Button kind={kind} aria-disabled={isBusy} onClick={() => isBusy || mutate(!isWatched)}>
        {t(isWatched ? "stop" : "start")}
      </Button>
      {error && <ErrorNote error={error} />}
    </>
  );
}

/**
 * Shows the watch list. A removed operator stays visible until the page is opened again, so that the user can undo a
 * mistake.
 */
export function WatchList(): ReactElement {
  const t = useText("watch", "common");
  const query = useQuery(WATCH_LIST);
  const [isClearDialogOpen, setClearDialogOpen] = useState(false);
  return (
    <Loaded query={query}>
      {(list) => (
        <>
          <Actions>
            <p>{t("lead", { count: list.size })}</p>
            {list.size > 0 && (
              <Button kind="link" onClick={() => setClearDialogOpen(true)}>
                {t("clear")}
              </Button>
            )}
          </Actions>
          <AuthorizationList
            filters={{ watched: true }}
            empty={t("empty")}
            action={(it) => <Toggle operator={it.operator} list={list} />}
          />
          <WatchedFirms />
          {isClearDialogOpen && (
            <FormDialog
              title={t("clear")}
              submit={t("clear")}
              danger
              onSubmit={() => changeWatchList({ remove: [...list] }).then(refreshLists)}
              onClose={() => setClearDialogOpen(false)}
            >
              <p>{t("clearHint", { count: list.size })}</p>
            </FormDialog>
          )}
        </>
      )}
    </Loaded>
  );
}
