/** The page to which the identity provider redirects the browser after single sign-on. */
import { type ReactElement, useEffect, useState } from "react";
import { ProviderError } from "../api/sso";
import { useText } from "../text";
import { ErrorNote, Loading, Note } from "../ui/feedback";
import { LoginPage, Login } from "./Login";

/**
 * Opens the requested page, whose URL is already in the address bar. This needs a reload, because the channel is
 * selected when the page loads.
 */
const openRequestedPage = (): void => location.reload();

/** `login` resolves to the error of a failed login, or to undefined after a successful one. */
export function Callback({ login }: { login: Promise<Error | undefined> }): ReactElement {
  const [error, setError] = useState<Error>();
  useEffect(() => void login.then((loginError) => (loginError ? setError(loginError) : openRequestedPage())), [login]);
  return (
    <LoginPage>
      {error ? (
        <>
          {error instanceof ProviderError ? <Refusal error={error} /> : <ErrorNote error={error} />}
          <Login onLogin={openRequestedPage} />
        </>
      ) : (
        <Loading />
      )}
    </LoginPage>
  );
}

function Refusal({ error }: { error: ProviderError }): ReactElement {
  const t = useText("shell");
  return (
    <div role="alert">
      <Note tone="ended">
        <p>{t(error.code === "access_denied" ? "providerDenied" : "providerFailed")}</p>
        <p>
          <small>
            {error.message} <code>[{error.code}]</code>
          </small>
        </p>
      </Note>
    </div>
  );
}
