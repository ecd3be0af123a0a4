/** Days relative to today. The nodes run on the real clock, and the days of their samples move with it. */

export const DAY_MS = 86_400_000;

/** Returns the UTC day that is `days` after today, as YYYY-MM-DD; negative for the past. */
export const inDays = (days: number): string => new Date(Date.now() + days * DAY_MS).toISOString().slice(0, 10);

/** Returns a UTC day as the English pages show it, such as "1 Jan 2026". */
export const shownDay = (day: string | number): string =>
  new Date(day).toLocaleString("en-GB", { timeZone: "UTC", year: "numeric", month: "short", day: "numeric" });
