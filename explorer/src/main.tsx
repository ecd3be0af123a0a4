import "./ui/theme.css";
import { QueryClientProvider } from "@tanstack/react-query";
import { createRoot } from "react-dom/client";
import { Router } from "wouter";
import { channel, queries } from "./api/client";
import { App } from "./shell/App";
import { applyTheme } from "./shell/Preferences";

applyTheme();
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", applyTheme);

createRoot(document.getElementById("root") as HTMLElement).render(
  <QueryClientProvider client={queries}>
    <Router base={channel ? `/c/${channel}` : ""}>
      <App />
    </Router>
  </QueryClientProvider>,
);
