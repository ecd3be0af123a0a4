/**
 * Single sign-on: the redirect to the identity provider, and its callback. Logins belong to the node, not to a channel.
 */
import { api, ApiError, ok } from "./client";

const CALLBACK_PATH = "/sso/callback";
const ATTEMPT_KEY = "sso-attempt";
/** Request options that address the node itself, without the path prefix of a channel. */
const NODE_SCOPE = { baseUrl: location.origin };

/** The login that this tab started. */
interface Attempt {
  /** The OAuth parameter `state`, which the provider repeats in its callback. */
  state: string | null;
  /** The page to return to. */
  path: string;
}

export interface Provider {
  name: string;
  /** The only origin to which the provider redirects after a login. */
  origin: string;
}

/** An error response from the identity provider (RFC 6749, section 4.1.2.1). */
export class ProviderError extends Error {
  constructor(
    readonly code: string,
    description: string,
  ) {
    super(description);
  }
}

export const currentPath = (): string => location.pathname + location.search + location.hash;

/** The query for the login page: the node's member, and its identity provider, which is null without single sign-on. */
export const LOGIN_OPTIONS = {
  queryKey: ["sso"],
  async queryFn() {
    const { enabled, name, public_url, ...otherFields } = await ok(api.GET("/v1/sso", NODE_SCOPE));
    const provider: Provider | null =
      enabled && name && public_url ? { name, origin: new URL(public_url).origin } : null;
    return { ...otherFields, provider };
  },
};

/** Redirects the browser to the identity provider. */
export async function startLogin(): Promise<void> {
  const url = new URL((await ok(api.POST("/v1/sso/start", NODE_SCOPE))).url);
  const attempt: Attempt = { state: url.searchParams.get("state"), path: currentPath() };
  sessionStorage.setItem(ATTEMPT_KEY, JSON.stringify(attempt));
  location.assign(url);
}

/**
 * Finishes a login if this page is the provider's callback, and resolves to the login's error, if any. The callback's
 * URL is immediately replaced by that of the requested page, so that neither a reload nor Back sends the authorization
 * code again.
 */
export function finishLogin(): Promise<Error | undefined> | undefined {
  if (location.pathname !== CALLBACK_PATH) return undefined;
  const params = new URLSearchParams(location.search);
  const attempt = JSON.parse(sessionStorage.getItem(ATTEMPT_KEY) ?? "null") as Attempt | null;
  sessionStorage.removeItem(ATTEMPT_KEY);
  // With the origin in front, even a path that starts with two slashes stays on this node.
  history.replaceState(null, "", location.origin + (attempt?.path.startsWith("/") ? attempt.path : "/"));

  const code = params.get("code");
  const state = params.get("state");
  const error = params.get("error");
  // Anybody can craft a link with an error text, so the text is shown only if `state` matches this tab's login attempt.
  if (error && state && state === attempt?.state) {
    const providerError = (): Error => new ProviderError(error, params.get("error_description") ?? "");
    // Report the refusal to the node, which logs it. If the cause is on the node's side, the node also lists it as a
    // problem.
    return api
      .POST("/v1/sso/finish", { ...NODE_SCOPE, body: { code: "", state, error } })
      .then(providerError, providerError);
  }
  if (!code || !state) return Promise.resolve(new ApiError("sso-failed"));
  const body = { code, state, iss: params.get("iss") ?? undefined };
  return ok(api.POST("/v1/sso/finish", { ...NODE_SCOPE, body })).then(
    () => undefined,
    (error: Error) => error,
  );
}
