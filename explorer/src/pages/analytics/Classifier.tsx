/** The sections of an image classifier's card. */
import type { ReactElement } from "react";
import { useFormat, useText } from "../../text";
import { Select } from "../../ui/fields";
import { Row, Section } from "../../ui/layout";
import { Member } from "../../ui/marks";
import { useFilters } from "../../ui/state";
import { type Column, Table } from "../../ui/tables";
import { aucOf, type Classifier, NATURES, useMetricFormat } from "./card";
import { FederatedRun } from "./FederatedRun";
import { AgreementLink, Interval } from "./parts";

/**
 * The methods that the card compares. `pooled` is this classifier. `local` is a classifier that was trained only on the
 * member's own images. `histogram` is a baseline that uses only the images' grey values.
 */
const METHODS = ["pooled", "local", "histogram"];

export function ClassifierSections({ classifier }: { classifier: Classifier }): ReactElement {
  const t = useText("analytics");
  const c = useText("common");
  const imageText = useText("images");
  const format = useFormat();
  const { decimal } = useMetricFormat();
  return (
    <>
      {classifier.federation && <FederatedRun federation={classifier.federation} />}
      <Results classifier={classifier} />
      <Section title={c("labels")}>
        <Table
          label={c("label")}
          rows={classifier.labels}
          empty=""
          columns={[
            { title: c("label"), text: (it) => it.label },
            { title: t("trainingImages"), numeric: true, text: (it) => format.number(it.train) },
            { title: t("validationImages"), numeric: true, text: (it) => format.number(it.validation) },
            {
              title: "AUC",
              numeric: true,
              cell: (it) => <Interval estimate={aucOf(classifier, "pooled", it.label)} formatValue={decimal} />,
            },
          ]}
        />
      </Section>
      <Section title={t("trainingData")}>
        <Table
          label={t("administrations")}
          rows={classifier.sources}
          empty=""
          columns={[
            { title: c("administration"), cell: (it) => <Member id={it.member} /> },
            { title: c("agreement"), cell: (it) => <AgreementLink id={it.agreement} /> },
            ...NATURES.map((nature): Column<Classifier["sources"][number]> => ({
              title: imageText(`nature.${nature}`),
              numeric: true,
              text: (it) => format.number(it[nature]),
            })),
          ]}
        />
      </Section>
    </>
  );
}

/** The table of AUC results, with one row for each subset of the validation images and one column for each method. */
function Results({ classifier }: { classifier: Classifier }): ReactElement {
  const t = useText("analytics", "common");
  const imageText = useText("images");
  const { decimal } = useMetricFormat();
  const filters = useFilters("label");
  const labels = [...new Set(classifier.results.flatMap((it) => it.label ?? []))];
  const label = labels.find((it) => it === filters.value.label);
  const rows = ["all", "own"].flatMap((owner) =>
    ["all", ...NATURES].flatMap((nature) => {
      const results = classifier.results.filter(
        (it) => it.label === label && it.owner === owner && it.nature === nature,
      );
      return results[0] ? { ...results[0], results } : [];
    }),
  );
  return (
    <Section title={t("performance")}>
      {labels.length > 0 && (
        <Row>
          <Select
            label={t("resultsOf")}
            blank={t("meanOfLabels")}
            options={labels.map((it) => [it, it])}
            {...filters.bind("label")}
          />
        </Row>
      )}
      <Table
        label="AUC"
        rows={rows}
        empty={t("noResults")}
        columns={[
          {
            title: t("validationImages"),
            text: ({ owner, nature }) =>
              t.code("owner", owner) + (nature === "all" ? "" : ` · ${imageText.code("nature", nature)}`),
          },
          { title: t("positives"), numeric: true, text: (it) => t("outOf", { part: it.positives, whole: it.cases }) },
          ...METHODS.map((method): Column<(typeof rows)[number]> => ({
            title: t.code("method", method),
            numeric: true,
            cell: ({ results }) => (
              <Interval estimate={results.find((it) => it.method === method)?.auc} formatValue={decimal} />
            ),
          })),
        ]}
      />
      <p>
        <small>
          {t("metricsHint")} {t("naturesHint")}
        </small>
      </p>
    </Section>
  );
}
