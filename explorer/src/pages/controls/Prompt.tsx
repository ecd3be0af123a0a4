/** A link to the earlier control result that led to this control. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import { useSession } from "../../api/session";
import { type JsonObject, textAt } from "../../records/json";
import { pathOf } from "../../records/results";
import { useText } from "../../text";
import { Note } from "../../ui/feedback";
import { useMembers } from "../../ui/marks";

export function Prompt({ document }: { document: JsonObject }): ReactElement | false {
  const t = useText("resultLinks");
  const members = useMembers();
  const session = useSession();
  const member = textAt(document, "/prompted_by/member");
  const id = textAt(document, "/prompted_by/id");
  const isOwn = member === session.member;
  return (
    /^[a-z0-9-]+\/[0-9a-f]{32}$/.test(`${member}/${id}`) && (
      <Note>
        {isOwn ? t("promptedByUs") : t("promptedBy", { partner: members.name(member) })}{" "}
        <Link href={pathOf({ member, id })}>{t("openPrompt")}</Link>
      </Note>
    )
  );
}
