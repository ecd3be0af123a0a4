/** Shows the many changes of one import as one notice, which opens to list them. */
import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { api, ok, type Schemas } from "../../api/client";
import { useFormat, useText } from "../../text";
import { Loaded } from "../../ui/feedback";
import { Button } from "../../ui/fields";
import { Actions } from "../../ui/layout";
import { Time, useMembers } from "../../ui/marks";
import { ChangeTable } from "./ChangeTable";
import { type Dismiss, ROW_LIMITS } from "./notices";
import css from "./today.module.css";

type Group = Schemas["ChangeGroup"];

export function ChangeGroups({ groups, dismiss }: { groups: Group[]; dismiss: Dismiss }): ReactElement[] {
  return groups.map((group, index) => {
    // The dismissal of one change can alter a group's id. The key omits the id, so that the group stays open.
    const position = groups.slice(index).filter((it) => it.member === group.member).length;
    return <GroupNotice key={`${group.member}/${position}`} group={group} dismiss={dismiss} />;
  });
}

function GroupNotice({ group, dismiss }: { group: Group; dismiss: Dismiss }): ReactElement {
  const t = useText("watch");
  const format = useFormat();
  const members = useMembers();
  const [isOpen, setOpen] = useState(false);
  const { total, suspended, revoked, lost, backdated } = group;
  const counts = [
    ["groupSuspended", suspended],
    ["groupRevoked", revoked],
    ["groupLost", lost - suspended - revoked],
    ["groupGained", total - lost],
  ] as const;
  const kinds = format.list(counts.flatMap(([key, count]) => (count > 0 ? t(key, { count }) : [])));
  return (
    <details className={css.group} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        <span className={lost > 0 ? css.loss : undefined}>
          {t("group", { partner: members.name(group.member), count: total, kinds })}
        </span>
        <small className={css.detail}>
          <Time at={group.changed_ms} />
          {backdated > 0 && ` · ${t("groupBackdated", { count: backdated })}`}
        </small>
      </summary>
      {isOpen && <GroupChanges id={group.id} dismiss={dismiss} />}
    </details>
  );
}

/** Loads the changes of an opened group. The node reports each name to its owner as a read. */
function GroupChanges({ id, dismiss }: { id: string; dismiss: Dismiss }): ReactElement {
  const t = useText("watch", "common");
  const [limit, setLimit] = useState(ROW_LIMITS[1] ?? 0);
  const nextLimit = ROW_LIMITS.find((it) => it > limit);
  const query = useQuery({
    queryKey: ["status-changes", limit, id],
    queryFn: () => ok(api.GET("/v1/aeo/changes", { params: { query: { limit, group: id } } })),
    placeholderData: keepPreviousData,
    gcTime: 0,
  });
  return (
    <Loaded query={query}>
      {({ changes, total }) => (
        <>
          <ChangeTable rows={changes} dismiss={dismiss} />
          <Actions>
            {total > changes.length && <span>{t("outOf", { part: changes.length, whole: total })}</span>}
            {total > changes.length && nextLimit && <Button onClick={() => setLimit(nextLimit)}>{t("more")}</Button>}
            <Button
              {...dismiss({
                changes: changes.map(({ authorization: { member, number }, cause, changed_ms }) => ({
                  member,
                  number,
                  cause,
                  changed_ms,
                })),
              })}
            >
              {t("dismissGroup", { count: changes.length })}
            </Button>
          </Actions>
        </>
      )}
    </Loaded>
  );
}
