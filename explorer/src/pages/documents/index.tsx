import { type ReactElement, useState } from "react";
import { Route, Switch, useLocation } from "wouter";
import { useSession } from "../../api/session";
import { useText } from "../../text";
import { Button, Input } from "../../ui/fields";
import { FileDigest } from "../../ui/FileDigest";
import { NotFound, Page, Section } from "../../ui/layout";
import { useDraft } from "../../ui/state";
import { Issue } from "./Changes";
import { Document } from "./Document";
import css from "./documents.module.css";
import { IssuedDocuments } from "./Issued";
import { isDigest, useOpenFile } from "./parts";

export default function Documents(): ReactElement {
  return (
    <Switch>
      <Route path="/documents" component={Overview} />
      <Route path="/documents/:digest">
        {({ digest }) => (isDigest(digest) ? <Document digest={digest.toLowerCase()} /> : <NotFound />)}
      </Route>
      <Route component={NotFound} />
    </Switch>
  );
}

function Overview(): ReactElement {
  const t = useText("documents", "common");
  const { hasAnyRole } = useSession();
  const openFile = useOpenFile();
  const [issuing, setIssuing] = useState(false);
  const issueButton = (
    <Button kind="primary" onClick={() => setIssuing(true)}>
      {t("issue")}
    </Button>
  );
  return (
    <Page title={t("title")} actions={hasAnyRole("officer") && issueButton}>
      <Section title={t("check")}>
        <div className={css.check}>
          <FileDigest label={t("file")} onChange={openFile} />
          <DigestLookup />
        </div>
      </Section>
      <Section title={t("issued")}>
        <IssuedDocuments />
      </Section>
      {issuing && <Issue onClose={() => setIssuing(false)} />}
    </Page>
  );
}

function DigestLookup(): ReactElement {
  const t = useText("documents");
  const [, navigate] = useLocation();
  const draft = useDraft("check-document", { digest: "" });
  const [wasRefused, setWasRefused] = useState(false);
  const digest = draft.value.digest.replace(/\s/g, "");
  return (
    <form
      className={css.inline}
      onSubmit={(event) => {
        event.preventDefault();
        if (!isDigest(digest)) return setWasRefused(true);
        draft.clear();
        navigate(`/documents/${digest.toLowerCase()}`);
      }}
    >
      <Input
        label={t("byDigest")}
        error={wasRefused && !isDigest(digest) ? t("digestRule") : undefined}
        spellCheck={false}
        {...draft.bind("digest")}
      />
      <Button type="submit">{t("checkDigest")}</Button>
    </form>
  );
}
