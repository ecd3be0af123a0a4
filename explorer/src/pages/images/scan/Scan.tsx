/** The page of one scan: its images, its annotations and the state of their review. */
import { type ReactElement, useState } from "react";
import { useSession } from "../../../api/session";
import { EraseCopy } from "../../../records/Erase";
import { SCANS } from "../../../records/scans/scans";
import { Withdraw } from "../../../records/Withdraw";
import { useFormat, useText } from "../../../text";
import { announce, Loaded, Note } from "../../../ui/feedback";
import { Button } from "../../../ui/fields";
import { Page, Stack } from "../../../ui/layout";
import { useMembers } from "../../../ui/marks";
import { useFilters } from "../../../ui/state";
import { Agree } from "./Agree";
import { Beside, Candidates } from "./Beside";
import { Comparison } from "./Comparison";
import { Editor } from "./Editor";
import { Findings } from "./Findings";
import { LightTable } from "./LightTable";
import { Objects, Overlay } from "./Objects";
import { Shapes } from "./Outline";
import { Proposals, useProposedShapes } from "./Proposals";
import {
  hasAnswered,
  type Id,
  countOtherAnnotators,
  reload,
  type ScanData,
  useScan,
  type View,
  viewsOf,
} from "./record";
import { ScanRecord } from "./ScanRecord";
import { Summary } from "./Summary";
import { useDisplay, useViewer } from "./viewer";

const MODES = ["compare", "annotate", "adjudicate"] as const;
type Mode = (typeof MODES)[number];

/** The number of other people who must have annotated a scan before the user can adjudicate it. */
const MIN_ANNOTATORS_TO_ADJUDICATE = 2;

export default function Scan({ member, id }: Id): ReactElement {
  const t = useText("scan");
  const format = useFormat();
  const session = useSession();
  const members = useMembers();
  const filters = useFilters("version", "mode", "beside");
  const version = Number(filters.value.version) || undefined;
  const query = useScan({ member, id }, version);
  const scan = query.data;
  const { reference, captured, place } = scan?.content ?? {};
  const views = viewsOf(scan);

  const { pseudonym } = session.account;
  // Only the newest version of a scan has a `review`, so its presence shows that this version is the newest.
  const isCurrent = views && scan?.review && !scan.record.withdrawn;
  const canEdit = isCurrent && member === session.member && session.hasAnyRole(...SCANS.authors);
  const allowedModes = {
    compare: views && (scan?.review?.annotators ?? 0) > 1 && scan?.annotations.some((it) => it.author),
    // Only a new adjudication changes an adjudicated scan.
    annotate: canEdit && !scan.content?.adjudication,
    adjudicate: canEdit && countOtherAnnotators(scan, pseudonym) >= MIN_ANNOTATORS_TO_ADJUDICATE,
  };
  const mode = MODES.find((it) => it === filters.value.mode && allowedModes[it]);
  const setMode = (mode = ""): void => filters.set({ mode, beside: "" });
  const isContested = scan?.review?.state === "contested";
  const primaryMode = allowedModes.adjudicate
    ? "adjudicate"
    : isContested && allowedModes.compare
      ? "compare"
      : "annotate";
  const modeButton = (target: Mode): ReactElement => (
    <Button key={target} kind={target === primaryMode ? "primary" : undefined} onClick={() => setMode(target)}>
      {t(target === "adjudicate" && scan?.content?.adjudication ? "adjudicateAgain" : target)}
    </Button>
  );
  const actions =
    mode || filters.value.beside ? (
      <>
        {mode !== "adjudicate" && allowedModes.adjudicate && (
          <Button onClick={() => setMode("adjudicate")}>{t("adjudicate")}</Button>
        )}
        <Button onClick={() => setMode()}>{t("back")}</Button>
      </>
    ) : (
      <>
        {MODES.filter((it) => allowedModes[it]).map(modeButton)}
        {isCurrent &&
          member !== session.member &&
          session.hasAnyRole("annotator") &&
          scan.annotations.length > 0 &&
          !scan.record.public.endorsed_by.includes(session.member) && <Agree record={scan.record} />}
        {scan && !version && member === session.member && <Withdraw kind={SCANS} record={scan.record} />}
        {scan?.content && member !== session.member && (
          <EraseCopy type={SCANS.type} {...{ member, id }} name={reference} onErased={query.refetch} />
        )}
      </>
    );
  return (
    <Page
      title={reference || t("oneScan")}
      lead={[reference && t("oneScan"), members.name(member), captured && format.day(captured), place]
        .filter(Boolean)
        .join(" · ")}
      actions={actions}
    >
      <Loaded query={query}>
        {(scan) =>
          views ? (
            <Images {...{ scan, version, views, mode, setMode }} canEdit={Boolean(canEdit)} />
          ) : (
            <>
              <Summary {...{ scan, version }} hasViewableImages={false} hidesAnnotations={false} />
              <Findings scan={scan} />
              <ScanRecord scan={scan} />
            </>
          )
        }
      </Loaded>
    </Page>
  );
}

interface ImagesProps {
  scan: ScanData;
  version?: number;
  views: [View, ...View[]];
  mode?: Mode;
  /** Leaves the current mode, and returns to the plain view of the scan. */
  setMode: () => void;
  /** Whether the user may change this version's annotations. */
  canEdit: boolean;
}

function Images({ scan, version, views, mode, setMode, canEdit }: ImagesProps): ReactElement {
  const t = useText("scan");
  const display = useDisplay();
  const viewer = useViewer(scan.record, views, display);
  const filters = useFilters("beside", "otherView", "mode");
  const [otherMember, otherId] = filters.value.beside?.split("/") ?? [];
  const proposedShapes = useProposedShapes(scan, viewer);
  const { pseudonym } = useSession().account;
  const [awaitsApproval, setAwaitsApproval] = useState(false);
  const [isRevealed, setRevealed] = useState(false);
  // A user who could become the second annotator sees the first annotator's shapes only on request.
  const hidesAnnotations = canEdit && scan.review?.state === "proposed" && !isRevealed && !hasAnswered(scan, pseudonym);
  // A program must not influence an answer that may still be needed.
  const isSettled = scan.review?.state === "reviewed" || scan.review?.state === "adjudicated";
  const hidesProgram = canEdit && !isSettled && !hasAnswered(scan, pseudonym);
  function showBeside({ member, id }: Id): void {
    filters.set({ beside: `${member}/${id}`, otherView: "", mode: "" });
    scrollTo(0, 0);
  }
  const shapes = (
    <>
      {!hidesAnnotations && <Overlay {...{ scan, viewer }} />}
      {!hidesProgram && <Shapes viewer={viewer} items={proposedShapes} />}
    </>
  );
  const needsThirdPerson =
    canEdit &&
    scan.review?.state === "contested" &&
    countOtherAnnotators(scan, pseudonym) < MIN_ANNOTATORS_TO_ADJUDICATE;
  async function onSaved(outcome: string): Promise<void> {
    await reload();
    announce(t.code("outcome", outcome));
    setAwaitsApproval(outcome === "proposed");
    setMode();
    scrollTo(0, 0);
  }
  if (mode === "annotate" || mode === "adjudicate")
    return <Editor key={mode} {...{ scan, viewer, onSaved }} task={mode} onClose={() => setMode()} />;
  return (
    <>
      <Summary {...{ scan, version, hidesAnnotations }} hasViewableImages />
      {awaitsApproval && <Note tone="suspended">{t("outcome.proposed")}</Note>}
      <Findings scan={scan} />
      <Stack>
        {hidesProgram && scan.proposals.length > 0 && <Note>{t("proposalsHidden")}</Note>}
        {needsThirdPerson && <Note>{t("needsThird")}</Note>}
        {hidesAnnotations && (
          <Note>
            <p>{t("blind")}</p>
            <Button kind="link" onClick={() => setRevealed(true)}>
              {t("reveal")}
            </Button>
          </Note>
        )}
        {mode === "compare" ? (
          <Comparison {...{ scan, viewer }} />
        ) : otherMember && otherId ? (
          <Beside {...{ scan, viewer, display, hidesAnnotations }} other={{ member: otherMember, id: otherId }} />
        ) : (
          <>
            <LightTable viewer={viewer} panes={[{ shapes }]} />
            {viewer.pixels?.data && <small>{t("keys")}</small>}
          </>
        )}
      </Stack>
      <ScanRecord scan={hidesProgram ? { ...scan, score: undefined } : scan}>
        {!hidesAnnotations && <Objects {...{ scan, viewer }} />}
        {!hidesProgram && <Proposals {...{ scan, viewer }} />}
        {scan.review && !scan.record.withdrawn && <Candidates scan={scan} onChoose={showBeside} />}
      </ScanRecord>
    </>
  );
}
