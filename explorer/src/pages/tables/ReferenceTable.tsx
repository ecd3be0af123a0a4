/** The page of one reference table, with the version that is in force on a chosen day. */
import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { type Proven, versionInForce } from "precinto";
import type { ReactElement } from "react";
import { api, ApiError, ok } from "../../api/client";
import { Seal } from "../../proof/Seal";
import { DAY_MS, isoDay, useFormat, useText } from "../../text";
import { Loaded } from "../../ui/feedback";
import { Button, DayInput } from "../../ui/fields";
import { Columns, Facts, Page, Row, Section, Stack } from "../../ui/layout";
import { Day, Hash, Member, Status, Time, Verdict } from "../../ui/marks";
import { useFilters } from "../../ui/state";
import { List } from "../../ui/tables";
import { Download, Preview, type TableId, type Version } from "./File";

/** Matches the `layout={...}` suffix of a version's `source` field. The suffix specifies how nodes parse the file. */
const LAYOUT = /(?:^| )layout=\{(.*)\}$/;

export function Owner({ id }: { id: string }): ReactElement {
  const t = useText("tables");
  return id === "common" ? <>{t("common")}</> : <Member id={id} />;
}

async function loadVersionInForce(path: TableId, day: string): Promise<{ day: string; version?: Version }> {
  try {
    const version = await ok(api.GET("/v1/tables/{owner}/{name}", { params: { path, query: { day } } }));
    return { day, version: version as Version };
  } catch (error) {
    if (error instanceof ApiError && error.code === "unknown-table") return { day };
    throw error;
  }
}

export function ReferenceTable(table: TableId): ReactElement {
  const t = useText("tables", "common");
  const format = useFormat();
  const filters = useFilters("on");
  const chosenDay = filters.value.on ?? isoDay();
  const query = useQuery({
    queryKey: ["reference-tables", table, chosenDay],
    queryFn: () => loadVersionInForce(table, chosenDay),
    placeholderData: keepPreviousData,
  });
  return (
    <Page title={t("tableTitle", { name: table.name })}>
      <Loaded query={query}>
        {({ day, version }) => (
          <Columns margin={<Provenance table={table} day={day} version={version} />}>
            <Stack>
              <Verdict tone={version ? "valid" : "neutral"}>
                {t(!version ? "noneInForce" : day === isoDay() ? "inForceToday" : "inForce", {
                  day: format.day(day),
                  label: version?.label ?? "",
                })}
              </Verdict>
              <Row>
                <DayInput label={t("onDay")} {...filters.bind("on")} />
                {filters.value.on && <Button onClick={() => filters.set({ on: "" })}>{t("backToToday")}</Button>}
              </Row>
              {version && (
                <Stack key={version.number}>
                  <Facts
                    items={[
                      [t("effective"), <Day at={version.effective} />],
                      [t("rows"), version.rows > 0 && format.number(version.rows)],
                      [t("source"), version.source.replace(LAYOUT, "")],
                      [t("layout"), LAYOUT.exec(version.source)?.[1]?.replace(/"(\w+)":/g, " $1: ")],
                    ]}
                  />
                  <Download table={table} version={version} primary />
                  <Preview table={table} version={version} />
                </Stack>
              )}
            </Stack>
            <Versions table={table} numberInForce={version?.number} />
          </Columns>
        )}
      </Loaded>
    </Page>
  );
}

function Versions({ table, numberInForce }: { table: TableId; numberInForce?: number }): ReactElement {
  const t = useText("tables");
  const c = useText("common");
  // `withdrawn` holds the reason for the withdrawal.
  const status = ({ number, withdrawn }: Version): ReactElement =>
    typeof withdrawn === "string" ? (
      <>
        <Status tone="ended">{t("withdrawn")}</Status> {withdrawn}
      </>
    ) : (
      <Status tone={number === numberInForce ? "valid" : "neutral"}>
        {t(number === numberInForce ? "current" : "notCurrent")}
      </Status>
    );
  return (
    <Section title={t("versions")}>
      <List<Version>
        label={c("version")}
        queryKey={["reference-tables", "versions", table]}
        rowKey={(it) => String(it.number)}
        empty={t("noVersions")}
        load={async (cursor) => {
          const params = { path: table, query: { cursor } };
          const page = await ok(api.GET("/v1/tables/{owner}/{name}/versions", { params }));
          return { rows: page.versions, next: page.next };
        }}
        columns={[
          { title: c("version"), text: (it) => it.label },
          { title: c("status"), cell: status },
          { title: t("effective"), cell: (it) => <Day at={it.effective} /> },
          { title: c("recorded"), cell: (it) => <Time at={it.published_ms} /> },
          { title: c("file"), cell: (it) => <Download table={table} version={it} /> },
        ]}
      />
    </Section>
  );
}

/** Whether the proof and the page agree on which version, if any, is in force on the day. */
function proofMatchesPage({ claims, timeMs }: Proven, { table, day, version }: VersionOnDay): boolean {
  const history = claims
    .map((it) => (it.kind === "listing" ? it.table : null))
    .find((it) => it?.name === table.name && (it.owner || "common") === table.owner);
  if (!history) return false;
  const proven = versionInForce(history, Date.parse(day) / DAY_MS, timeMs);
  if (!proven || !version) return !proven && !version;
  return (
    Number(proven.number) === version.number &&
    proven.label === version.label &&
    isoDay(proven.effective * DAY_MS) === version.effective &&
    proven.digest === version.digest &&
    proven.rows === version.rows &&
    proven.source === version.source &&
    Number(proven.publishedMs) === version.published_ms
  );
}

interface VersionOnDay {
  table: TableId;
  day: string;
  version?: Version;
}

function Provenance(shown: VersionOnDay): ReactElement {
  const { table, day, version } = shown;
  const t = useText("tables");
  const c = useText("common");
  const params = { path: table, query: { day } };
  return (
    <>
      <Seal
        queryKey={[table, day, version?.number]}
        name={`table-${table.owner}-${table.name}`}
        limits={t("proofLimits")}
        load={() => ok(api.GET("/v1/tables/{owner}/{name}/proof", { params, parseAs: "arrayBuffer" }))}
        matchesPage={(proven) => proofMatchesPage(proven, shown)}
      />
      <Facts
        items={[
          [t("owner"), <Owner id={table.owner} />],
          [c("recorded"), version && <Time at={version.published_ms} />],
          [c("digest"), version && <Hash value={version.digest} />],
        ]}
      />
    </>
  );
}
