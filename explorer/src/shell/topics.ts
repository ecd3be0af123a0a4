/**
 * Maps each explorer path to its help page in the manual. The values omit the `docs/` prefix and the `.md` extension.
 */
const TOPICS: Record<string, string> = {
  "/operators": "guides/check-operator",
  "/operators/check": "guides/check-list",
  "/operators/import": "guides/import-list",
  "/operators/approvals": "guides/change-status",
  "/operators/arrangements": "guides/conclude-arrangement",
  "/controls": "guides/enter-results",
  "/controls/charts": "guides/follow-seizure",
  "/controls/lookouts": "guides/follow-seizure",
  "/analytics": "guides/train-model",
  "/analytics/score": "guides/score-spreadsheet",
  "/analytics/models": "guides/check-model",
  "/analytics/hit-rate": "guides/check-model",
  "/images": "guides/annotate-scans",
  "/sharing": "guides/share-records",
  "/sharing/retention": "guides/set-retention",
  "/documents": "using/RECORDS",
  "/tables": "using/TABLES",
  "/ledger": "CONCEPTS",
  "/ledger/nodes": "operating/OPERATIONS",
  "/governance": "operating/GOVERNANCE",
  "/audit": "guides/verify-proof",
  "/audit/reads": "guides/find-readers",
  "/audit/request": "guides/answer-request",
  "/admin": "guides/connect-system",
  "/search": "guides/check-operator",
};

export const PATHS_WITH_HELP = ["/", ...Object.keys(TOPICS)];

/** Returns the Markdown file of the most specific help page for an explorer path. Falls back to the index of guides. */
export function topicOf(path: string): string {
  const [, section, part] = path.split("/");
  return `docs/${TOPICS[`/${section}/${part}`] ?? TOPICS[`/${section}`] ?? "guides/README"}.md`;
}
