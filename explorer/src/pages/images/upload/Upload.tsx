/** The form that files a new scan. The node checks the record before any file is sent. */
import { type ComponentProps, type ReactElement, useEffect, useRef, useState } from "react";
import { flushSync } from "react-dom";
import { Link, useLocation } from "wouter";
import { api, ApiError, filed, ok, queries, type Schemas, WAIT } from "../../../api/client";
import { upload } from "../../../api/files";
import { useSession } from "../../../api/session";
import { useLanguage, useText } from "../../../text";
import { announce, Note, Progress } from "../../../ui/feedback";
import { Button, Input, type Options, Select } from "../../../ui/fields";
import { Form } from "../../../ui/forms";
import { Actions, Section } from "../../../ui/layout";
import { useDraft } from "../../../ui/state";
import { zoneAt } from "../../controls/draft";
import { isWithin } from "../../controls/json";
import { isProposed } from "../../controls/proposals";
import css from "../images.module.css";
import { scanPath, SCANS, type } from "../library";
import { BLANK, documentOf, type Entry, type Field, type View } from "./document";
import { messages } from "./messages";
import { Views } from "./Views";

/** `href` leads to the scan or proposal that has the reference already. */
type Fault = Schemas["FaultAnswer"] & { href?: string };

/** Finds the scan or proposal that has the reference, so that the user need not upload the files in vain. */
async function conflicts(member: string, reference: string): Promise<Fault[]> {
  const params = { path: { type }, query: { member, reference, outline: true } };
  const [known] = (await ok(api.GET("/v1/records/{type}", { params }))).records;
  if (known) return [{ pointer: "/reference", code: "exists", hint: "", href: scanPath(known) }];
  const proposed = await isProposed(type, reference);
  return proposed ? [{ pointer: "/reference", code: "proposed", hint: "", href: "/images/approvals" }] : [];
}

async function send(record: object, mode?: "check"): Promise<Schemas["FilingAnswer"] | undefined> {
  const body = { records: [record as never], follows: [0], mode };
  return (await ok(api.POST("/v1/records/{type}", { params: { ...WAIT, path: { type } }, body }))).results[0];
}

export default function Upload(): ReactElement {
  const [t, language, { member, account }, [, navigate]] = [
    useText(messages),
    useLanguage(),
    useSession(),
    useLocation(),
  ];
  const draft = useDraft<Entry>("scan", { ...BLANK, threats: [""] });
  const [views, setViews] = useState<View[]>([]);
  const [faults, setFaults] = useState<Fault[]>([]);
  const [progress, setProgress] = useState<{ done: number; total: number }>();
  const [frame, running] = [useRef<HTMLDivElement>(null), useRef<AbortController>(null)];
  useEffect(() => () => running.current?.abort(), [running]);

  /** Shows the faults, and returns whether there are any. */
  function refused(found: Fault[] = []): boolean {
    flushSync(() => {
      setFaults(found);
      if (found.length > 0) setProgress(undefined);
    });
    if (found.length > 0) frame.current?.querySelector<HTMLElement>("[data-faults]")?.focus();
    return found.length > 0;
  }

  async function submit(): Promise<void> {
    const { signal } = (running.current = new AbortController());
    if (!account.pseudonym) throw new ApiError("role-required");
    const [record, reference] = [documentOf(draft.value, views, account.pseudonym), draft.value["/reference"].trim()];
    if (refused((await send(record, "check"))?.faults) || refused(await conflicts(member, reference))) return;
    let before = 0;
    const total = views.reduce((sum, it) => sum + it.file.size, 0);
    setProgress({ done: 0, total });
    for (const { file, sha256 = "" } of views) {
      await upload(file, sha256, (sent) => setProgress({ done: before + sent, total }), signal);
      before += file.size;
    }
    if (signal.aborted) return;
    const answer = await send(record);
    // An upload can take long enough for a colleague to use the reference.
    if (refused(answer?.error ? await conflicts(member, reference) : answer?.faults)) return;
    const { outcome, id } = filed(answer);
    draft.clear();
    announce(t(outcome === "proposed" ? "proposed" : "filed"));
    if (!signal.aborted) navigate(outcome === "proposed" || !id ? "/images/approvals" : scanPath({ member, id }));
    void queries.invalidateQueries({ queryKey: [SCANS.section] });
  }

  const faultText = ({ code }: Fault): string => t.code("fault", `fault.${code}` in messages ? code : "invalid");
  function errorAt(pointer: string): string | undefined {
    const fault = faults.find((it) => it.pointer === pointer);
    return fault && faultText(fault);
  }
  const edit = (pointer: string): void => setFaults((all) => all.filter((it) => !isWithin(it.pointer, pointer)));
  const bind = (name: Field): Pick<ComponentProps<typeof Input>, "label" | "value" | "error" | "onChange"> => ({
    label: t(`field.${name}`),
    value: draft.value[name],
    error: errorAt(name),
    onChange(value) {
      edit(name);
      draft.set({ [name]: value });
    },
  });
  function place(pointer: string): string {
    const view = views[Number(/^\/images\/(\d+)/.exec(pointer)?.[1])];
    return view?.file.name ?? (isWithin(pointer, "/goods/irregularities") ? t("threat") : t.code("field", pointer));
  }

  const { threats, "/captured": captured } = draft.value;
  const sorted = (prefix: string): Options => t.options(prefix).sort((a, b) => a[1].localeCompare(b[1], language));
  function setThreats(changed: string[]): void {
    edit("/goods/irregularities");
    draft.set({ threats: changed[0] === "none" ? ["none"] : changed });
  }
  const irregular = !["", "none"].includes(threats[0] ?? "");
  return (
    <div ref={frame} className={css.form}>
      <Form
        submit={t("file")}
        onSubmit={() => submit().finally(() => setProgress(undefined))}
        draft={draft}
        onCancel={() => navigate("/images")}
      >
        {faults.length > 0 && (
          <div role="alert" tabIndex={-1} data-faults>
            <Note tone="ended">
              <p>{t("faults", { count: faults.length })}</p>
              <ul>
                {faults.map((it, at) => (
                  <li key={at}>
                    {place(it.pointer)}: {faultText(it)} <small lang="en">{it.hint}</small>
                    {it.href && <Link href={it.href}>{t("openExisting")}</Link>}
                  </li>
                ))}
              </ul>
            </Note>
          </div>
        )}
        <fieldset className={css.fields} disabled={Boolean(progress)}>
          <Views views={views} setViews={setViews} errorAt={errorAt} onEdit={() => edit("/images")} />
          <Section title={t("scan")}>
            <div className={css.grid}>
              <Input {...bind("/reference")} hint={t("referenceHint")} required />
              <Select {...bind("/nature")} options={t.options("nature")} hint={t("natureHint")} required />
              <Input
                {...bind("/captured")}
                type="datetime-local"
                max="9999-12-31T23:59"
                hint={`UTC${zoneAt(new Date(captured || Date.now()))}`}
                required
              />
              <Input {...bind("/identifiers/0/value")} optional />
              <Input {...bind("/device/maker")} required />
              <Input {...bind("/device/model")} required />
            </div>
          </Section>
          <Section title={t("cargo")}>
            {threats.map((threat, at) => (
              <div key={at} className={css.grid}>
                <div className={css.wide}>
                  <Select
                    label={at === 0 ? t("threat") : `${t("threat")} ${at + 1}`}
                    options={[
                      ...(at === 0 ? [["none", t("category.none")] as const] : []),
                      ...sorted("irregularity-types"),
                    ]}
                    error={errorAt(`/goods/irregularities/${at}`)}
                    value={threat}
                    onChange={(it) => setThreats(threats.with(at, it))}
                    required
                  />
                </div>
              </div>
            ))}
            {irregular && (
              <Actions>
                <Button kind="link" onClick={() => setThreats([...threats, ""])}>
                  {t("addThreat")}
                </Button>
                {threats.length > 1 && (
                  <Button kind="link" onClick={() => setThreats(threats.slice(0, -1))}>
                    {t("removeThreat")}
                  </Button>
                )}
              </Actions>
            )}
            <div className={css.grid}>
              <div className={css.wide}>
                <Input {...bind("/goods/declared/0/description")} optional />
              </div>
              <Select {...bind("/goods/confirmed")} options={t.options("confirmed")} optional />
              {irregular && <Select {...bind("/goods/concealment")} options={sorted("concealment-methods")} optional />}
            </div>
          </Section>
          <Section title={t("attestation")}>
            <p>{t("attestationHint")}</p>
            <div className={css.grid}>
              <Select
                {...bind("/anonymization/images")}
                options={t.options("anonymization")}
                hint={t("inImagesHint")}
                required
              />
              <Select
                {...bind("/anonymization/metadata")}
                options={t.options("anonymization")}
                hint={t("inMetadataHint")}
                required
              />
              <div className={css.wide}>
                <Select {...bind("/licence/use")} options={t.options("licence")} hint={t("licenceHint")} required />
              </div>
            </div>
          </Section>
        </fieldset>
        {progress && <Progress label={t("uploading")} {...progress} />}
      </Form>
    </div>
  );
}
