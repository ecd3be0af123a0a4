/** The channel's rules and former members. */
import { api, ok } from "./client";

export const GOVERNANCE = {
  queryKey: ["governance", "rules"],
  queryFn: () => ok(api.GET("/v1/governance")),
};

export type Governance = Awaited<ReturnType<typeof GOVERNANCE.queryFn>>;
