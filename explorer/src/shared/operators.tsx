/** Pieces of an authorization that lists, search results and other sections show. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import { useText } from "../text";
import { Status, type Tone } from "../ui/marks";

export const SCHEMES =
  "ar-cuit bo-nit br-cnpj cl-rut co-nit cr-cedula ec-ruc gt-nit mx-rfc pe-ruc py-ruc us-mid uy-rut eori tin aeo duns".split(
    " ",
  );

export function toneOf(standing: string): Tone {
  if (standing === "valid" || standing === "suspended") return standing;
  return standing === "not-yet-valid" ? "neutral" : "ended";
}

export function Standing({ standing }: { standing: string }): ReactElement {
  return <Status tone={toneOf(standing)}>{useText("operators").code("standing", standing)}</Status>;
}

export const operatorPath = (of: { member: string; number: string }): string =>
  `/operators/${encodeURIComponent(of.member)}/${encodeURIComponent(of.number)}`;

/** The operator's name as a link, or the authorization number if the name is not available. */
export function OperatorLink({
  of,
  name,
}: {
  of: { member: string; number: string };
  name?: string | null;
}): ReactElement {
  return <Link href={operatorPath(of)}>{name ?? of.number}</Link>;
}

/** For example, "RUT 214033020011" for the scheme `uy-rut`. */
export const identifierText = (it: { scheme: string; value: string }): string =>
  `${it.scheme.replace(/^..-/, "").toUpperCase()} ${it.value}`;
