/** The roles in which a head office covers a branch, and the authorizations that a yes must name. */
import type { Authorization, Standing, Terms } from "./aeo.js";
import type { Identifier } from "./details.js";

/** An authorization with its status at the times of a question. */
export interface Recorded {
  authorization: Authorization;
  status: Standing;
}

/** Some types and roles of one authorization. */
export interface Coverage extends Pick<Terms, "types" | "roles"> {
  issuer: string;
  number: string;
}

/** An authorization that is suspended or revoked, with its terms. */
export interface Lost extends Coverage {
  standing: Standing["standing"];
}

const SITE_ROLES = [
  "warehouse-keeper",
  "port-operator",
  "airport-operator",
  "terminal-operator",
  "bonded-premises",
  "industrial-park",
];

export const isBranch = (identifier: Identifier | null): boolean =>
  /^(br-cnpj |tin BR)[0-9A-Z]{8}(?!0001)[0-9A-Z]{4}\d\d$/.test(identifier?.join(" ") ?? "");

/** Returns the head office's authorizations that cover a branch, each with only the roles in which it does. */
export function reducedForBranch(headOffice: Recorded[], own: Recorded[]): Recorded[] {
  const inForce = own.filter((it) => ["valid", "suspended"].includes(it.status.standing));
  const excluded = new Set([...SITE_ROLES, ...inForce.flatMap((it) => it.status.terms.roles)]);
  return headOffice.flatMap(({ authorization, status: whole }) => {
    const roles = whole.terms.roles.filter((it) => !excluded.has(it));
    const status = { ...whole, terms: { ...whole.terms, roles } };
    return roles.length > 0 ? [{ authorization, status }] : [];
  });
}

/** Returns the distinct items, sorted by issuer and number. */
export function distinctSorted<T extends Coverage>(items: T[]): T[] {
  const byKey = new Map(items.map((it) => [[it.issuer, it.number, it.types, it.roles].join(" "), it]));
  return [...byKey].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, it]) => it);
}

/** Returns the authorizations that every yes for their operator must name. */
export function suspendedOrRevoked(all: Recorded[]): Lost[] {
  const lost = all.filter((it) => ["suspended", "revoked"].includes(it.status.standing));
  return distinctSorted(
    lost.map(({ authorization: { member, number }, status: { standing, terms } }) => ({
      issuer: member,
      number,
      standing,
      types: terms.types,
      roles: terms.roles,
    })),
  );
}
