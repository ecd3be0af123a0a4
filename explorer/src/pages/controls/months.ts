/** The months of a chart's period. A month is written as YYYY-MM. */

const indexOf = (month: string): number => Number(month.slice(0, 4)) * 12 + Number(month.slice(5, 7)) - 1;

const monthAt = (index: number): string => `${Math.floor(index / 12)}-${String((index % 12) + 1).padStart(2, "0")}`;

/** The first and last month that the user chose. A missing value leaves that end open. */
export interface Period {
  from?: string;
  until?: string;
}

/**
 * Lists every month of the period in calendar order. An open period starts with the first month that has data. Any
 * period ends with the `current` month at the latest, unless a later month has data.
 */
export function monthsOf({ from, until }: Period, monthsWithData: string[], current: string): string[] {
  const known = monthsWithData.map(indexOf);
  const first = Math.min(...known, from ? indexOf(from) : Infinity);
  const last = Math.max(...known, indexOf(until && until < current ? until : current));
  return Array.from({ length: Math.max(0, last - first + 1) }, (_, offset) => monthAt(first + offset));
}
