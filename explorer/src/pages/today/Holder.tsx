/** Shows the operator that is the subject of a change, a finding or a withholding. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import type { Schemas } from "../../api/client";
import { useSession } from "../../api/session";
import { OperatorLink, operatorPath, Standing } from "../../shared/operators";
import { useText } from "../../text";
import css from "./today.module.css";

type Authorization = Schemas["WithheldAuthorization"];

export function Holder({ authorization, watched }: { authorization: Authorization; watched?: boolean }): ReactElement {
  const t = useText("watch");
  return (
    <>
      <OperatorLink authorization={authorization} name={authorization.name} />{" "}
      {watched && <b className={css.tag}>{t("watched")}</b>}
      {authorization.name && <code className={css.detail}>{authorization.number}</code>}
    </>
  );
}

/**
 * The authorization's current status. An officer of the issuer also gets a link to suspend the authorization, unless
 * `hidesSuspendLink` is set.
 */
export function HolderStatus(props: {
  authorization: Authorization;
  /** Whether the operator gets no benefits. Even a valid authorization is then not shown in green. */
  isRefused: boolean;
  hidesSuspendLink?: boolean;
}): ReactElement {
  const t = useText("watch");
  const { member, hasAnyRole } = useSession();
  const { authorization } = props;
  return (
    <div className={css.status}>
      <Standing standing={authorization.standing} isRefused={props.isRefused} />
      {!props.hidesSuspendLink &&
        authorization.member === member &&
        authorization.standing === "valid" &&
        hasAnyRole("officer") && (
          <Link
            href={`${operatorPath(authorization)}?do=suspend`}
            aria-label={`${t("suspend")} ${authorization.name ?? authorization.number}`}
          >
            {t("suspend")}
          </Link>
        )}
    </div>
  );
}
