import "./ui/theme.css";
import { QueryClientProvider } from "@tanstack/react-query";
import { createRoot } from "react-dom/client";
import { Router } from "wouter";
import { channel, queries } from "./api/client";
import { finishLogin } from "./api/sso";
import { App } from "./shell/App";
import { Callback } from "./shell/Callback";
import { applyTheme } from "./shell/Preferences";
import { loadLanguage, preferredLanguage } from "./text/language";

applyTheme();
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", applyTheme);

// `login` is undefined unless a single sign-on provider has redirected the browser to this page.
const login = finishLogin();
const language = preferredLanguage();
const root = createRoot(document.getElementById("root") as HTMLElement);
loadLanguage(language).then(
  () =>
    root.render(
      <QueryClientProvider client={queries}>
        <Router base={channel ? `/c/${channel}` : ""}>{login ? <Callback login={login} /> : <App />}</Router>
      </QueryClientProvider>,
    ),
  () =>
    root.render(
      <p role="alert" lang={language.code}>
        {language.unavailable}
      </p>,
    ),
);
