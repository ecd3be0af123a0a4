/** The sharing agreements that a partner has suspended or left. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import type { Schemas } from "../../api/client";
import { useText } from "../../text";
import { Button } from "../../ui/fields";
import { Time, useMembers } from "../../ui/marks";
import { agreementDismissal, type Dismiss } from "./notices";
import css from "./today.module.css";

export function AgreementNotices(props: { rows: Schemas["AgreementNotice"][]; dismiss: Dismiss }): ReactElement {
  const t = useText("watch");
  const members = useMembers();
  return (
    <ul className={css.matters}>
      {props.rows.map((notice) => {
        const values = { id: notice.agreement, partner: members.name(notice.partner) };
        return (
          <li key={`${notice.agreement}/${notice.partner}`}>
            <div>
              <Link className={css.loss} href={`/sharing/agreements/${encodeURIComponent(notice.agreement)}`}>
                {t(notice.change === "left" ? "agreementLeft" : "agreementSuspended", values)}
              </Link>
              <small className={css.detail}>
                <Time at={notice.changed_ms} /> · {t("agreementStopped")}
              </small>
            </div>
            <Button
              aria-label={`${t("dismiss")}: ${values.id}, ${values.partner}`}
              {...props.dismiss({ agreements: [agreementDismissal(notice)] })}
            >
              {t("dismiss")}
            </Button>
          </li>
        );
      })}
    </ul>
  );
}
