/**
 * An OpenID Connect provider for tests: `oidc-provider` with one client, mandatory PKCE and a custom login form.
 *
 * To run it standalone: `node --import tsx tests/provider.ts --listen HOST:PORT --issuer URL --client-id ID
 * --redirect-uri URL... --people FILE [--client-secret TEXT] [--certificate PEM --key PEM]`. The file holds a JSON
 * array of `Person`.
 */
import assert from "node:assert/strict";
import { generateKeyPairSync, randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import Provider from "oidc-provider";

export interface Person {
  /** The subject, which never changes. */
  sub: string;
  /** The login name, and the claim `preferred_username`. */
  name: string;
  password: string;
  groups: string[];
}

export interface ProviderOptions {
  /** HOST:PORT */
  listen: string;
  /** A URL without a path. */
  issuer: string;
  tls?: { cert: Buffer; key: Buffer };
  clientId: string;
  /** Without a secret, the client is public. */
  clientSecret?: string;
  redirectUris: string[];
  /** Read at every login, so a test can rename a person or change the groups. */
  people: Person[];
}

const LIFETIME_S = 600;

const form = (notice: string): string => `<!doctype html>
<html lang="en"><meta charset="utf-8"><title>Test identity provider</title>
<h1>Test identity provider</h1><p role="alert">${notice}</p>
<form method="post">
  <label>User name <input name="login" autofocus></label>
  <label>Password <input name="password" type="password"></label>
  <button name="action" value="login">Sign in</button>
  <button name="action" value="cancel">Cancel</button>
</form></html>`;

function configure({ issuer, clientId, clientSecret, redirectUris, people }: ProviderOptions): Provider {
  const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  return new Provider(issuer, {
    clients: [
      {
        client_id: clientId,
        client_secret: clientSecret,
        token_endpoint_auth_method: clientSecret ? "client_secret_basic" : "none",
        redirect_uris: redirectUris,
      },
    ],
    pkce: { required: () => true },
    jwks: { keys: [privateKey.export({ format: "jwk" })] },
    cookies: { keys: [randomUUID()] },
    claims: { openid: ["sub"], profile: ["preferred_username", "groups"] },
    features: { devInteractions: { enabled: false }, rpInitiatedLogout: { enabled: false } },
    ttl: Object.fromEntries(
      ["AccessToken", "Grant", "IdToken", "Interaction", "Session"].map((it) => [it, LIFETIME_S]),
    ),
    findAccount(_: unknown, sub: string) {
      const person = people.find((it) => it.sub === sub);
      const claims = () => ({ sub, preferred_username: person?.name, groups: person?.groups });
      return person && { accountId: sub, claims };
    },
    // The library's error page loads a font from another host.
    renderError(context: { type: string; body: unknown }, error: object) {
      context.type = "json";
      context.body = error;
    },
  });
}

/** Serves the login form, and grants the requested scopes without a consent page. */
async function interact(provider: Provider, people: Person[], request: IncomingMessage, response: ServerResponse) {
  const { params } = await provider.interactionDetails(request, response);
  const show = (notice: string) => response.writeHead(200, { "Content-Type": "text/html" }).end(form(notice));
  if (request.method !== "POST") return show("");
  const input = new URLSearchParams(await text(request));
  if (input.get("action") === "cancel") {
    const refusal = { error: "access_denied", error_description: "The user chose <Cancel>" };
    return provider.interactionFinished(request, response, refusal);
  }
  const person = people.find((it) => it.name === input.get("login") && it.password === input.get("password"));
  if (!person) return show("Wrong user name or password");
  const grant = new provider.Grant({ accountId: person.sub, clientId: params.client_id });
  grant.addOIDCScope(params.scope);
  const result = { login: { accountId: person.sub }, consent: { grantId: await grant.save() } };
  return provider.interactionFinished(request, response, result);
}

/** Starts a provider with a new signing key, and returns the function that stops it. */
export async function startProvider(options: ProviderOptions): Promise<() => Promise<void>> {
  const provider = configure(options);
  const protocol = provider.callback();
  function handle(request: IncomingMessage, response: ServerResponse): void {
    if (!request.url?.startsWith("/interaction/")) return void protocol(request, response);
    interact(provider, options.people, request, response).catch((error) => response.writeHead(400).end(String(error)));
  }
  const server = options.tls ? createTlsServer(options.tls, handle) : createServer(handle);
  const [, host, port] = /^\[?(.+?)\]?:(\d+)$/.exec(options.listen) ?? assert.fail("the address must be HOST:PORT");
  await once(server.listen(Number(port), host), "listening");
  return () =>
    new Promise((resolve) => {
      server.close(() => resolve());
      server.closeAllConnections();
    });
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const string = { type: "string" } as const;
  const { values } = parseArgs({
    options: {
      listen: string,
      issuer: string,
      certificate: string,
      key: string,
      "client-id": string,
      "client-secret": string,
      "redirect-uri": { ...string, multiple: true },
      people: string,
    },
  });
  const required = <K extends keyof typeof values>(name: K) => values[name] ?? assert.fail(`--${name} is required`);
  const hasTls = values.certificate ?? values.key;
  await startProvider({
    listen: required("listen"),
    issuer: required("issuer"),
    tls: hasTls ? { cert: readFileSync(required("certificate")), key: readFileSync(required("key")) } : undefined,
    clientId: required("client-id"),
    clientSecret: values["client-secret"],
    redirectUris: required("redirect-uri"),
    people: JSON.parse(readFileSync(required("people"), "utf8")),
  });
  console.log("The provider is running.");
}
