import { type ReactElement, type ReactNode, useState } from "react";
import { api, ok } from "../api/client";
import { Ring } from "../proof/Ring";
import { useText } from "../text";
import { Input } from "../ui/fields";
import { Form } from "../ui/forms";
import { Row } from "../ui/layout";
import { messages } from "./messages";
import { Preferences } from "./Preferences";
import css from "./shell.module.css";

/** The page around the login form. */
export function Entrance({ children }: { children: ReactNode }): ReactElement {
  const t = useText(messages);
  return (
    <div className={css.entrance}>
      <header>
        <Ring arcs={[true, true, true, true]} size={96} />
        <h1>Precinto</h1>
        <p>{t("tagline")}</p>
      </header>
      <main>
        <h2>{t("logIn")}</h2>
        {children}
        <footer>
          <Row>
            <Preferences />
          </Row>
          <a href="/verify.html">{t("offlineVerifier")}</a>
        </footer>
      </main>
    </div>
  );
}

export function LoginForm({
  account = "",
  onLogin,
}: {
  account?: string;
  onLogin: (name: string) => unknown;
}): ReactElement {
  const t = useText(messages);
  const [name, setName] = useState(account);
  const [password, setPassword] = useState("");
  async function logIn(): Promise<void> {
    const who = await ok(api.POST("/v1/session/cookie", { body: { name: name.trim(), password } }));
    await onLogin(who.name);
  }
  return (
    <Form submit={t("logIn")} onSubmit={logIn}>
      <Input
        label={t("account")}
        value={name}
        onChange={setName}
        autoComplete="username"
        autoCapitalize="none"
        autoFocus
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
