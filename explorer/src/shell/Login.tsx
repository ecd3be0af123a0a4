import { useQuery } from "@tanstack/react-query";
import { type ReactElement, type ReactNode, useState } from "react";
import { api, ok } from "../api/client";
import { currentPath, LOGIN_OPTIONS, type Provider, startLogin } from "../api/sso";
import { Ring } from "../proof/Ring";
import { useFormat, useText } from "../text";
import { ErrorNote, Loading, Note } from "../ui/feedback";
import { Input } from "../ui/fields";
import { Form } from "../ui/forms";
import { Row } from "../ui/layout";
import { ManualLink } from "../ui/manual";
import { Preferences } from "./Preferences";
import css from "./shell.module.css";
import { topicOf } from "./topics";

/** The page around the login form. */
export function LoginPage({ children }: { children: ReactNode }): ReactElement {
  const t = useText("shell");
  const format = useFormat();
  // Only read the cached result here. The component `Login` sends the request.
  const member = useQuery({ ...LOGIN_OPTIONS, enabled: false }).data?.member;
  return (
    <div className={css.entrance}>
      <header>
        <Ring arcs={[true, true, true, true]} size={96} />
        <h1>Precinto</h1>
        <p>{t("tagline")}</p>
      </header>
      <main>
        <div>
          <h2>{t("logIn")}</h2>
          {member && (
            <p>
              {member.name} · {format.country(member.country)}
            </p>
          )}
        </div>
        {children}
        <footer>
          <Row>
            <Preferences />
          </Row>
          <a href="/verify.html">{t("offlineVerifier")}</a>
          <ManualLink source={topicOf("/")}>{t("help")}</ManualLink>
        </footer>
      </main>
    </div>
  );
}

interface LoginProps {
  /** The local account whose session has ended. */
  account?: string;
  /** Called after a login with a password. Single sign-on leaves the page instead. */
  onLogin: (name: string) => unknown;
}

/** The ways to log in: the identity provider, if the node has one, and always a local account. */
export function Login(props: LoginProps): ReactElement {
  const t = useText("shell");
  const { data, error, isFetched, refetch } = useQuery(LOGIN_OPTIONS);
  const provider = data?.provider;
  if (!isFetched) return <Loading />;
  return (
    <>
      {error && <ErrorNote error={error} retry={() => refetch()} />}
      {data?.needs_first_login && <FirstLogin member={data.member?.id} />}
      {provider && (
        <>
          <div className={css.provider}>
            <ProviderLogin {...provider} />
          </div>
          <p className={css.alternative}>{t("orLocal")}</p>
        </>
      )}
      <PasswordLogin {...props} secondary={Boolean(provider)} />
    </>
  );
}

function FirstLogin({ member }: { member?: string }): ReactElement {
  const t = useText("shell");
  const atOption = member ? `--at ${member} ` : "";
  return (
    <Note tone="suspended">
      <p>{t("firstLogin")}</p>
      <code className={css.command}>
        precinto {atOption}--account admin user add ana.perez --roles admin,supervisor,officer
      </code>
      <small>{t("firstLoginWhere")}</small>
    </Note>
  );
}

function ProviderLogin({ name, origin }: Provider): ReactElement {
  const t = useText("shell");
  if (origin === location.origin) return <Form submit={t("logInWith", { name })} onSubmit={startLogin} />;
  return (
    <p>
      {t("otherAddress", { name })} <a href={origin + currentPath()}>{origin}</a>
    </p>
  );
}

/** The login form of a local account. `secondary` is set if the page offers single sign-on first. */
function PasswordLogin({ account = "", onLogin, secondary }: LoginProps & { secondary: boolean }): ReactElement {
  const t = useText("shell", "common");
  const [name, setName] = useState(account);
  const [password, setPassword] = useState("");
  async function logIn(): Promise<void> {
    const loggedInAccount = await ok(api.POST("/v1/session/cookie", { body: { name: name.trim(), password } }));
    await onLogin(loggedInAccount.name);
  }
  return (
    <Form submit={t("logIn")} onSubmit={logIn} secondary={secondary}>
      <Input
        label={t("account")}
        value={name}
        onChange={setName}
        autoComplete="username"
        autoCapitalize="none"
        autoFocus={!secondary || account !== ""}
        required
      />
      <Input
        label={t("password")}
        type="password"
        value={password}
        onChange={setPassword}
        autoComplete="current-password"
        required
      />
    </Form>
  );
}
