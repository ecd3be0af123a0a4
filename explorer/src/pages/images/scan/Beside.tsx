/** Two scans side by side, and the list of the scans that are worth comparing with a scan. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import { api, ApiError, ok } from "../../../api/client";
import { searchKeysOf } from "../../../records/conveyances";
import { documentOf } from "../../../records/record";
import { containersOf } from "../../../records/scans/cargo";
import { fetchScans, SCANS, type } from "../../../records/scans/scans";
import { useFormat, useText } from "../../../text";
import { Loaded, Note } from "../../../ui/feedback";
import { Button } from "../../../ui/fields";
import { Section } from "../../../ui/layout";
import { Day, Member, useMembers } from "../../../ui/marks";
import { List } from "../../../ui/tables";
import { scanPath } from "../library";
import { LightTable } from "./LightTable";
import { Overlay } from "./Objects";
import { type Id, type ScanData, useScan, type View, viewsOf } from "./record";
import css from "./scan.module.css";
import { type Display, useViewer, type Viewer } from "./viewer";

/** The number of scans to offer for each container, plate and HS code. */
const SCANS_PER_VALUE = 10;
/** The number of a scan's HS codes for which clean scans are offered. */
const MAX_HS_CODES = 3;

interface Candidate extends Id {
  reference?: string | null;
  captured?: string | null;
  /** The value that the two scans have in common. */
  relation: string;
}

/** Returns the newest scans with a container number or a plate, however old they are. */
async function scansWith(identifier: string): Promise<Omit<Candidate, "relation">[]> {
  const query = { identifier, outline: true, withdrawn: false, limit: SCANS_PER_VALUE + 1 };
  try {
    const { records } = await ok(api.GET("/v1/records/{type}", { params: { path: { type }, query } }));
    return records.map(({ member, id, reference, happened }) => ({ member, id, reference, captured: happened }));
  } catch (error) {
    // The node does not validate a partner's partial copy, so it may refuse a value of that copy in a search.
    if (error instanceof ApiError && error.fieldError.field === "identifier") return [];
    throw error;
  }
}

export function Candidates({ scan, onChoose }: { scan: ScanData; onChoose: (other: Id) => void }): ReactElement {
  const t = useText("scan", "images", "common");
  const document = documentOf(scan.record) ?? {};
  const containers = containersOf(document).filter(Boolean);
  const plates = searchKeysOf(document).flatMap((it) => (it.kind === "plate" ? it.value : []));
  const codes = scan.hs.slice(0, MAX_HS_CODES);
  async function load(): Promise<{ rows: Candidate[] }> {
    const rows = new Map<string, Candidate>();
    function add(scans: Omit<Candidate, "relation">[], relation: string): void {
      for (const it of scans) if (!rows.has(scanPath(it))) rows.set(scanPath(it), { ...it, relation });
    }
    for (const value of containers) add(await scansWith(`container ${value}`), t("sameContainer", { value }));
    for (const value of plates) add(await scansWith(`plate ${value}`), t("samePlate", { value }));
    for (const hs of codes)
      for (const review of ["adjudicated", "reviewed"]) {
        const clean = await fetchScans({ hs, review, threat: "none", limit: SCANS_PER_VALUE });
        add(clean.rows, t("sameGoods", { value: hs }));
      }
    rows.delete(scanPath(scan.record));
    return { rows: [...rows.values()] };
  }
  return (
    <Section title={t("candidates")} screenOnly>
      <List<Candidate>
        label={t("candidates")}
        queryKey={[SCANS.section, "candidates", scanPath(scan.record), { containers, plates, codes }]}
        load={load}
        empty={t("noCandidates")}
        columns={[
          {
            title: t("reference"),
            cell: (it) => <Link href={scanPath(it)}>{it.reference ?? `${it.id.slice(0, 8)}…`}</Link>,
          },
          { title: t("administration"), cell: (it) => <Member id={it.member} /> },
          { title: t("relation"), text: (it) => it.relation },
          { title: t("date"), cell: (it) => it.captured && <Day at={it.captured} /> },
          { title: t("actions"), cell: (it) => <Button onClick={() => onChoose(it)}>{t("sideBySide")}</Button> },
        ]}
      />
    </Section>
  );
}

function Title({ scan: { record, content } }: { scan: ScanData }): string {
  const format = useFormat();
  const members = useMembers();
  const details = [content?.reference, members.name(record.member), content?.captured && format.day(content.captured)];
  return details.filter(Boolean).join(" · ");
}

interface Props {
  scan: ScanData;
  viewer: Viewer;
  /** The zoom and the levels of `viewer`, which the other scan shares. */
  display: Display;
  other: Id;
  hidesAnnotations: boolean;
}

export function Beside({ scan, viewer, display, other, hidesAnnotations }: Props): ReactElement {
  const t = useText("scan");
  const shapes = !hidesAnnotations && <Overlay {...{ scan, viewer }} />;
  return (
    <>
      <div className={css.pair}>
        <LightTable viewer={viewer} panes={[{ title: <Title scan={scan} />, shapes }]} />
        <div>
          <Loaded query={useScan(other)}>
            {(otherScan) => {
              const views = viewsOf(otherScan);
              return views ? (
                <OtherScan scan={otherScan} {...{ views, display }} />
              ) : (
                <Note>{t("imagesWithheld")}</Note>
              );
            }}
          </Loaded>
        </div>
      </div>
      <small>{t("besideHint")}</small>
    </>
  );
}

function OtherScan({
  scan,
  views,
  display,
}: {
  scan: ScanData;
  views: [View, ...View[]];
  display: Display;
}): ReactElement {
  const t = useText("scan");
  const viewer = useViewer(scan.record, views, display, "otherView");
  // The shapes of an unfinished review stay hidden, because the user may still annotate that scan.
  const isSettled = scan.review?.state === "reviewed" || scan.review?.state === "adjudicated";
  const shapes = isSettled && <Overlay {...{ scan, viewer }} />;
  return <LightTable viewer={viewer} secondName={t("otherScan")} panes={[{ title: <Title scan={scan} />, shapes }]} />;
}
