/** The member's signing keys and their expiry. */
import { useQuery } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { api, ok, type Schemas } from "../../api/client";
import { DAY_MS, useText } from "../../text";
import { Loaded } from "../../ui/feedback";
import { Facts } from "../../ui/layout";
import { Day, Hash, Status, Verdict } from "../../ui/marks";
import { Table } from "../../ui/tables";
import { useRoleNames } from "./parts";

const EXPIRY_WARNING_DAYS = 30;

/** The display tone of each key status. The table sorts the keys by status, in this order. */
const TONES = { expiring: "suspended", valid: "valid", future: "neutral", expired: "ended", revoked: "ended" } as const;

function statusOf(key: Schemas["IdentityAnswer"]): keyof typeof TONES {
  const now = Date.now();
  const validUntilMs = key.valid_until_ms ?? Infinity;
  if (key.revoked) return "revoked";
  if (validUntilMs <= now) return "expired";
  if (key.valid_from_ms > now) return "future";
  return validUntilMs <= now + EXPIRY_WARNING_DAYS * DAY_MS ? "expiring" : "valid";
}

export function Keys(): ReactElement {
  const t = useText("admin");
  const c = useText("common");
  const roleNames = useRoleNames();
  const query = useQuery({ queryKey: ["governance", "keys"], queryFn: () => ok(api.GET("/v1/identities")) });
  return (
    <Loaded query={query}>
      {({ identities }) => {
        const expiringCount = identities.filter((it) => statusOf(it) === "expiring").length;
        return (
          <>
            <Verdict tone={expiringCount > 0 ? "suspended" : "valid"}>
              {t("keysExpiring", { count: expiringCount, days: EXPIRY_WARNING_DAYS })}
            </Verdict>
            <Table
              label={t("keys")}
              rows={Object.keys(TONES).flatMap((status) => identities.filter((it) => statusOf(it) === status))}
              empty=""
              columns={[
                { title: t("roles"), text: (it) => roleNames(it.roles) },
                {
                  title: c("status"),
                  cell: (it) => <Status tone={TONES[statusOf(it)]}>{t(`key.${statusOf(it)}`)}</Status>,
                },
                { title: t("validFrom"), cell: (it) => it.valid_from_ms > 0 && <Day at={it.valid_from_ms} /> },
                {
                  title: t("validUntil"),
                  cell: (it) => (it.valid_until_ms ? <Day at={it.valid_until_ms} /> : t("noExpiry")),
                },
                { title: t("key"), cell: (it) => <Hash value={it.id} /> },
              ]}
            />
            <p>{t("keysHint")}</p>
            <Facts
              items={[
                [t("nodeKey"), <code>precinto node replace</code>],
                [t("otherKey"), <code>precinto identity rotate</code>],
              ]}
            />
          </>
        );
      }}
    </Loaded>
  );
}
