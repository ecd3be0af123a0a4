/** Notices about arrangements that began or ended. One notice covers all of a partner's operators. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import type { Schemas } from "../../api/client";
import { useText } from "../../text";
import { Button } from "../../ui/fields";
import { Time, useMembers } from "../../ui/marks";
import type { Dismiss } from "./notices";
import css from "./today.module.css";

/** A placeholder character that marks where the link goes in a translated sentence. */
const LINK_PLACEHOLDER = "\uFFFC";

export function ArrangementNotices(props: { rows: Schemas["ArrangementNotice"][]; dismiss: Dismiss }): ReactElement {
  const t = useText("watch");
  const members = useMembers();
  return (
    <ul className={css.matters}>
      {props.rows.map(({ mra, partner, lost: hasEnded, changed_ms, authorizations: count }) => {
        const values = { id: LINK_PLACEHOLDER, partner: members.name(partner), count };
        const [before, after] = t(hasEnded ? "arrangementEnded" : "arrangementBegan", values).split(LINK_PLACEHOLDER);
        return (
          <li key={`${mra}/${partner}`}>
            <div>
              <span className={hasEnded ? css.loss : undefined}>
                {before}
                <Link href="/operators/arrangements">{mra}</Link>
                {after}
              </span>
              <small className={css.detail}>
                <Time at={changed_ms} />
              </small>
            </div>
            <Button
              aria-label={`${t("dismiss")}: ${mra}, ${values.partner}`}
              {...props.dismiss({ arrangements: [{ mra, partner, changed_ms }] })}
            >
              {t("dismiss")}
            </Button>
          </li>
        );
      })}
    </ul>
  );
}
