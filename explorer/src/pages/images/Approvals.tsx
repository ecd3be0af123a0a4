/** Scans and annotations that await four-eyes approval. */
import { readFields } from "precinto";
import type { ReactElement } from "react";
import { useSession } from "../../api/session";
import { Approvals } from "../../records/Approvals";
import { useTransportFacts } from "../../records/ConveyanceFacts";
import { Fields } from "../../records/Fields";
import { get, type Json, type JsonObject, listAt, textAt } from "../../records/json";
import { documentOf } from "../../records/record";
import { SCANS } from "../../records/scans/scans";
import { useText } from "../../text";
import { Facts } from "../../ui/layout";
import css from "./images.module.css";
import { Preview } from "./Preview";
import { FINAL_ID_PREFIX } from "./scan/record";

const PREVIEW_WIDTH = 640;

export default function ScanApprovals(): ReactElement {
  const t = useText("images");
  return (
    <Approvals
      subject={SCANS}
      filingLabel={t("file")}
      summary={{ title: t("annotations"), text: (it) => listAt(documentOf(it), "/annotations").length }}
      content={ProposedScan}
    />
  );
}

/** The corners of an annotation's shape, as a polygon's `points`. */
function pointsOf(annotation: Json): string {
  const [x = 0, y = 0, width, height = 0] = ["x", "y", "width", "height"].map((it) =>
    Number(textAt(annotation, `/shape/box/${it}`)),
  );
  if (width) return `${x},${y} ${x + width},${y} ${x + width},${y + height} ${x},${y + height}`;
  return listAt(annotation, "/shape/polygon")
    .map((it) => `${textAt(it, "/x")},${textAt(it, "/y")}`)
    .join(" ");
}

function ProposedScan({ id, document }: { id: string; document: JsonObject }): ReactElement {
  const t = useText("images", "common");
  const codeText = useText("codes");
  const { member } = useSession();
  const transportFacts = useTransportFacts(document);
  const threats = listAt(document, "/goods/irregularities").map((it) =>
    codeText.code("irregularity-types", String(it)),
  );
  const allAnnotations = listAt(document, "/annotations");
  // If the scan is adjudicated, show only the adjudicator's final shapes. Each final shape is a copy of an accepted
  // annotation, so showing all annotations would draw those shapes twice.
  const finalShapes = get(document, "/adjudication")
    ? allAnnotations.filter((it) => textAt(it, "/id").startsWith(FINAL_ID_PREFIX))
    : [];
  const annotations =
    finalShapes.length > 0 ? finalShapes : allAnnotations.filter((it) => textAt(it, "/review") !== "rejected");
  const authors = new Set(allAnnotations.map((it) => textAt(it, "/author")));
  // An answer is one annotator's submission. It is empty if the annotator marked no object.
  const emptyAnswerCount = listAt(document, "/answers").filter((it) => !authors.has(textAt(it, "/author"))).length;
  const labels = annotations.map((it) => textAt(it, "/label"));
  return (
    <>
      {listAt(document, "/images").map((image, index) => (
        <div key={index} className={css.proposed} data-light-table>
          <Preview
            member={member}
            id={id}
            image={{ sha256: textAt(image, "/sha256"), format: textAt(image, "/format") }}
            width={PREVIEW_WIDTH}
          >
            <svg viewBox={`0 0 ${textAt(image, "/width")} ${textAt(image, "/height")}`} aria-hidden>
              {annotations
                .filter((it) => textAt(it, "/image") === `${index}`)
                .map((entry) => (
                  <polygon key={textAt(entry, "/id")} points={pointsOf(entry)}>
                    <title>{textAt(entry, "/label")}</title>
                  </polygon>
                ))}
            </svg>
          </Preview>
        </div>
      ))}
      <Facts
        items={[
          [
            t("threat"),
            threats.join(", ") || t(get(document, "/goods/irregularities") ? "category.none" : "notExamined"),
          ],
          [
            t("consignment"),
            listAt(document, "/identifiers")
              .map((it) => textAt(it, "/value"))
              .join(", "),
          ],
          ...transportFacts,
          [
            t("annotations"),
            [...new Set(labels)].map((label) => `${label} (${labels.filter((it) => it === label).length})`).join(", "),
          ],
          [t("emptyAnswers"), emptyAnswerCount > 0 && emptyAnswerCount],
          [t("nature"), t.code("nature", textAt(document, "/nature"))],
          [t("licence"), t.code("licence", textAt(document, "/licence/use"))],
          [t("personsInImages"), t.code("anonymization", textAt(document, "/anonymization/images"))],
          [t("personsInMetadata"), t.code("anonymization", textAt(document, "/anonymization/metadata"))],
        ]}
      />
      <details>
        <summary>{t("allFields")}</summary>
        <Fields fields={readFields(JSON.stringify(document))} />
      </details>
    </>
  );
}
