/** The library report: statistics on the labels and on the scans. It reads no private record. */
import { useQuery } from "@tanstack/react-query";
import type { ReactElement, ReactNode } from "react";
import { Link } from "wouter";
import type { Schemas } from "../../api/client";
import { useFormat, useText } from "../../text";
import { Empty, Loaded, Note } from "../../ui/feedback";
import { Section } from "../../ui/layout";
import { Member, Status, useMembers, Withheld } from "../../ui/marks";
import { type Column, Table } from "../../ui/tables";
import css from "./images.module.css";
import { galleryPath, loadReport, type Selection, toneOf, pollWhileIndexing } from "./library";

type Library = Schemas["LibraryReport"];
type Count = Schemas["LibraryCount"];

export function Report(): ReactElement {
  const t = useText("images", "codes");
  const c = useText("common");
  const query = useQuery({
    queryKey: ["reference-data", "report"],
    queryFn: loadReport,
    refetchInterval: pollWhileIndexing,
  });
  return (
    <Loaded query={query}>
      {(report) =>
        report.indexing ? (
          <Note tone="suspended">{t("counting")}</Note>
        ) : report.scans === 0 ? (
          <>
            <Empty>{t("noScans")}</Empty>
            <UnsharedScans rows={report.unshared} />
          </>
        ) : (
          <div className={css.report}>
            <Labels report={report} />
            <UnsharedScans rows={report.unshared} />
            <Section title={t("holdings")}>
              <p>
                {t("totals", { scans: report.scans, images: report.images })} <small>{t("countsHint")}</small>
              </p>
              <div className={css.counts}>
                <Counts
                  filterName="threat"
                  title={c("threat")}
                  rows={report.threats}
                  renderName={(it) => t.code("category", it)}
                />
                <Counts
                  filterName="member"
                  title={c("administration")}
                  rows={report.members}
                  renderName={(it) => <Member id={it} />}
                />
                <Counts
                  filterName="scanner"
                  title={t("scanner")}
                  rows={report.scanners}
                  renderName={(it) => it || <Withheld />}
                />
                <Counts
                  filterName="nature"
                  title={t("nature")}
                  rows={report.natures}
                  renderName={(it) => t.code("nature", it)}
                />
                <Counts
                  filterName="review"
                  title={t("review")}
                  rows={report.reviews}
                  renderName={(it) => <Status tone={toneOf(it)}>{t.code("review", it)}</Status>}
                />
              </div>
            </Section>
            <AnnotatorAgreement rows={report.agreement} />
          </div>
        )
      }
    </Loaded>
  );
}

/** A count that links to the counted scans in the gallery. */
function CountLink({ count, selection }: { count: number; selection?: Selection }): ReactNode {
  const text = useFormat().number(count);
  return (
    <span className={css.count}>
      {count > 0 && selection ? <Link href={galleryPath(selection)}>{text}</Link> : text}
    </span>
  );
}

/** The column with the share of marked objects on which all annotators agree. */
function useUnanimousColumn(): Column<{ objects: number; unanimous: number }> {
  const t = useText("images");
  return {
    title: t("unanimous"),
    numeric: true,
    cell: ({ objects, unanimous }) => (
      <span className={css.holder}>
        {objects > 0 ? t("shareOf", { share: unanimous / objects, part: unanimous, whole: objects }) : "–"}
      </span>
    ),
  };
}

function Labels({ report: { labels, member: ownMember } }: { report: Library }): ReactElement {
  const t = useText("images");
  const c = useText("common");
  const members = useMembers();
  const unanimous = useUnanimousColumn();
  const rows = labels
    .map((it) => ({ ...it, partnerImages: it.partners.reduce((sum, { images }) => sum + images, 0) }))
    .sort((a, b) => a.own - b.own || b.partnerImages - a.partnerImages);
  // Real images are neither staged nor synthetic.
  const realCount = (count: number): ReactElement => <small>{t("realCount", { count })}</small>;
  return (
    <Section title={c("labels")}>
      <Table
        label={c("label")}
        rows={rows}
        empty={t("noLabels")}
        columns={[
          {
            title: c("label"),
            cell: ({ label, description }) => (
              <>
                <Link href={galleryPath({ label })}>{label}</Link>
                <p>{description}</p>
              </>
            ),
          },
          {
            title: t("ownImages"),
            cell: (row) => (
              <span className={css.holder}>
                <CountLink count={row.own} selection={{ label: row.label, member: ownMember }} />{" "}
                {realCount(row.own_real)}
              </span>
            ),
          },
          {
            title: t("partnerImages"),
            cell: ({ label, partners }) =>
              partners.length === 0 ? (
                <CountLink count={0} />
              ) : (
                partners.map(({ member, ...it }) => (
                  <span key={member} className={css.holder}>
                    <CountLink count={it.images} selection={{ label, member }} /> {members.name(member)}{" "}
                    {realCount(it.real)}
                  </span>
                ))
              ),
          },
          unanimous,
        ]}
      />
      <small>{t("labelsHint")}</small>
    </Section>
  );
}

function UnsharedScans({ rows }: { rows: Library["unshared"] }): ReactElement | false {
  const t = useText("images", "codes");
  const c = useText("common");
  const format = useFormat();
  return (
    rows.length > 0 && (
      <Section title={t("unshared")}>
        <p>
          {t("unsharedHint")} <Link href="/sharing">{t("seeSharing")}</Link>
        </p>
        <Table
          label={c("threat")}
          rows={rows}
          empty=""
          columns={[
            { title: c("administration"), cell: (it) => <Member id={it.member} /> },
            { title: c("threat"), text: (it) => t.code("category", it.threat) },
            { title: c("images"), numeric: true, text: (it) => format.number(it.images) },
          ]}
        />
      </Section>
    )
  );
}

function Counts(props: {
  filterName: keyof Selection;
  title: string;
  rows: Count[];
  renderName: (name: string) => ReactNode;
}): ReactElement {
  const t = useText("images", "common");
  const format = useFormat();
  const countColumn = (title: string, key: Exclude<keyof Count, "name">): Column<Count> => ({
    title,
    numeric: true,
    text: (it) => format.number(it[key]),
  });
  return (
    <Table
      label={props.title}
      rows={props.rows}
      empty=""
      columns={[
        { title: props.title, cell: (it) => props.renderName(it.name) },
        {
          title: t("scans"),
          numeric: true,
          cell: ({ name, scans }) => (
            <CountLink count={scans} selection={name ? { [props.filterName]: name } : undefined} />
          ),
        },
        countColumn(t("images"), "images"),
        countColumn(t("own"), "own"),
        countColumn(t("nature.real"), "real"),
        countColumn(t("nature.staged"), "staged"),
        countColumn(t("nature.synthetic"), "synthetic"),
      ]}
    />
  );
}

function AnnotatorAgreement({ rows }: { rows: Library["agreement"] }): ReactElement {
  const t = useText("images");
  const c = useText("common");
  const format = useFormat();
  const unanimous = useUnanimousColumn();
  const digits = { minimumFractionDigits: 2, maximumFractionDigits: 2 };
  return (
    <Section title={t("agreement")}>
      <Table
        label={t("unanimous")}
        rows={rows}
        empty={t("noAgreement")}
        columns={[
          { title: c("administration"), cell: (it) => <Member id={it.member} /> },
          { title: t("comparedScans"), numeric: true, text: (it) => format.number(it.scans) },
          unanimous,
          { title: t("overlap"), numeric: true, text: (it) => format.number(it.overlap, digits) },
        ]}
      />
      <p>
        <small>{t("agreementHint")}</small> <Link href={galleryPath({ review: "contested" })}>{t("seeContested")}</Link>
      </p>
    </Section>
  );
}
