/** The sections of the navigation. Each is loaded on first use, and routes everything below its path. */
import { type ComponentType, lazy } from "react";
import type { Role, Session } from "../api/session";
import type { messages } from "./messages";

export interface Section {
  name: keyof typeof messages;
  path: string;
  page: ComponentType;
  /** The roles that may use the section; every role if absent. */
  roles?: Role[];
}

const READERS: Role[] = ["inspector", "officer", "supervisor", "analyst", "auditor"];
const IMAGE_READERS: Role[] = ["annotator", "officer", "supervisor", "analyst", "auditor"];

export const SECTIONS: Section[] = [
  { name: "today", path: "/", page: lazy(() => import("../pages/today")) },
  { name: "operators", path: "/operators", page: lazy(() => import("../pages/operators")) },
  { name: "controls", path: "/controls", page: lazy(() => import("../pages/controls")), roles: READERS },
  { name: "analytics", path: "/analytics", page: lazy(() => import("../pages/analytics")), roles: READERS },
  { name: "images", path: "/images", page: lazy(() => import("../pages/images")), roles: IMAGE_READERS },
  { name: "sharing", path: "/sharing", page: lazy(() => import("../pages/sharing")) },
  { name: "documents", path: "/documents", page: lazy(() => import("../pages/documents")) },
  { name: "tables", path: "/tables", page: lazy(() => import("../pages/tables")) },
  { name: "ledger", path: "/ledger", page: lazy(() => import("../pages/ledger")) },
  { name: "governance", path: "/governance", page: lazy(() => import("../pages/governance")) },
  { name: "audit", path: "/audit", page: lazy(() => import("../pages/audit")) },
  { name: "admin", path: "/admin", page: lazy(() => import("../pages/admin")), roles: ["admin"] },
];

export const SEARCH: Section = { name: "search", path: "/search", page: lazy(() => import("../pages/search")) };

/** Returns the address of a record's page, if the record has one that the account may open. */
export function recordPath(
  session: Session,
  { type, member, id }: { type: string; member: string; id: string },
): string | undefined {
  if (type === "reference-data" && session.can(...IMAGE_READERS)) return `/images/${member}/${id}`;
  if (!session.can(...READERS)) return undefined;
  if (type === "model" && member === session.member) return `/analytics/models/${id}`;
  return type === "control-result" ? `/controls/${member}/${id}` : undefined;
}
