/** The sections of the navigation. Each section is loaded on first use, and handles all routes below its path. */
import type { ComponentType } from "react";
import type { Role } from "../api/session";
import { IMAGE_READERS, READERS } from "../records/paths";
import type { Key } from "../text";

export interface Section {
  name: Key<"shell">;
  path: string;
  load: () => Promise<{ default: ComponentType }>;
  /** The roles that may use the section; every role if absent. */
  roles?: Role[];
  /** The roles whose menu lists the section; every role if absent. Other roles that may use it find it under "More". */
  usedBy?: Role[];
}

export const SECTIONS: Section[] = [
  { name: "today", path: "/", load: () => import("../pages/today") },
  {
    name: "operators",
    path: "/operators",
    load: () => import("../pages/operators"),
    usedBy: ["officer", "supervisor", "inspector", "auditor"],
  },
  {
    name: "controls",
    path: "/controls",
    load: () => import("../pages/controls"),
    roles: READERS,
    usedBy: ["officer", "supervisor", "inspector", "analyst"],
  },
  {
    name: "analytics",
    path: "/analytics",
    load: () => import("../pages/analytics"),
    roles: READERS,
    usedBy: ["analyst"],
  },
  {
    name: "images",
    path: "/images",
    load: () => import("../pages/images"),
    roles: IMAGE_READERS,
    usedBy: ["annotator", "analyst"],
  },
  { name: "sharing", path: "/sharing", load: () => import("../pages/sharing"), usedBy: ["supervisor"] },
  { name: "documents", path: "/documents", load: () => import("../pages/documents"), usedBy: ["officer"] },
  { name: "tables", path: "/tables", load: () => import("../pages/tables"), usedBy: ["analyst"] },
  { name: "ledger", path: "/ledger", load: () => import("../pages/ledger"), usedBy: ["auditor", "admin"] },
  { name: "governance", path: "/governance", load: () => import("../pages/governance"), usedBy: ["admin"] },
  { name: "audit", path: "/audit", load: () => import("../pages/audit"), usedBy: ["supervisor", "auditor"] },
  { name: "admin", path: "/admin", load: () => import("../pages/admin"), roles: ["admin"] },
];

export const SEARCH: Section = { name: "search", path: "/search", load: () => import("../pages/search") };
