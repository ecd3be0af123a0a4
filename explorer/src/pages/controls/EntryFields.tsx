/** The fields of the entry form, in the order in which an inspector learns the facts during a control. */
import { Fragment, type ReactElement } from "react";
import { NamedFirmFields, TransportFields } from "../../records/ConveyanceFields";
import { Choices, Entries, Grid, SchemaField, MoreFields, useEditor } from "../../records/inputs";
import { listAt, textAt } from "../../records/json";
import { categoryOf, fieldsOf } from "../../records/schema";
import { useWords } from "../../records/words";
import { useText } from "../../text";
import { Note } from "../../ui/feedback";
import { Section, Stack } from "../../ui/layout";
import { OperatorField } from "./OperatorField";
import { PhotoFields } from "./Photos";
import { Prompt } from "./Prompt";

const childPointers = (path: string, names: string): string[] => names.split(" ").map((name) => `${path}/${name}`);
const schemaFields = (path: string, names: string): ReactElement[] =>
  childPointers(path, names).map((it) => <SchemaField key={it} pointer={it} />);

export function EntryFields({ correctedId }: { correctedId?: string }): ReactElement {
  const t = useText("controls", "resultEntry", "common");
  const { document } = useEditor();
  const correcting = correctedId !== undefined;
  const reason = textAt(document, "/selection/reason");
  // A dismissal is a result that dismisses a suspicion without a control.
  const isDismissal = document.kind === "dismissal";
  const hasIrregularities = listAt(document, "/irregularities").length > 0;
  const foldedOutcome = [
    ...(hasIrregularities ? [] : ["/measures"]),
    ...childPointers("", "recovered author/confidence"),
    ...(isDismissal ? [] : ["/selection/suspicions"]),
  ];
  return (
    <>
      {/* The defaults of the first two fields are usually correct, so the third field gets the focus. */}
      <Grid>
        <SchemaField pointer="/kind" required />
        <SchemaField pointer="/controlled" required />
        <SchemaField pointer="/reference" required wide readOnly={correcting} autoFocus={!correcting} />
      </Grid>
      <Section title={t("consignment")}>
        <Grid>
          <SchemaField pointer="/direction" required />
          <SchemaField pointer="/transport_mode" required />
          <SchemaField pointer="/place" optional />
        </Grid>
        <Entries pointer="/identifiers">
          {(path) => (
            <Grid>
              <SchemaField pointer={`${path}/scheme`} />
              <SchemaField pointer={`${path}/value`} wide />
            </Grid>
          )}
        </Entries>
        <TransportFields />
        <Entries pointer="/operators">{(path) => <OperatorField pointer={path} />}</Entries>
        <NamedFirmFields />
        <Entries pointer="/lines">{(path) => <Line pointer={path} />}</Entries>
        <Route />
        <MoreFields title={t("moreConsignment")} fields={childPointers("", "office hs_edition")}>
          <Grid>{schemaFields("", "office hs_edition")}</Grid>
        </MoreFields>
      </Section>
      <Section title={t("control")}>
        <Grid>
          <SchemaField pointer="/selection/reason" required />
          <SchemaField
            pointer="/selection/rule"
            applies={reason === "risk-rule" || reason === "random"}
            optional={reason !== "risk-rule"}
            hint={reason === "random" ? t("ruleOfRandomHint") : undefined}
          />
          <SchemaField
            pointer="/selection/model"
            applies={reason === "model" || reason === "random"}
            optional={reason !== "model"}
          />
          <SchemaField pointer="/selection/score" applies={reason === "model" || reason === "random"} optional />
        </Grid>
        {isDismissal && <Suspicions />}
        <Choices pointer="/controls" />
        <Prompt document={document} />
        <MoreFields title={t("morePrompt")} fields={["/prompted_by"]}>
          <Grid>
            <SchemaField pointer="/prompted_by/member" />
            <SchemaField pointer="/prompted_by/id" wide hint={t("promptHint")} />
          </Grid>
        </MoreFields>
      </Section>
      <Section title={t("finding")}>
        <Grid>
          <SchemaField pointer="/result" required wide />
          <SchemaField pointer="/author/method" required />
          <SchemaField pointer="/seals" optional />
        </Grid>
        <Entries pointer="/irregularities">{(path) => <Irregularity pointer={path} />}</Entries>
        <SchemaField pointer="/author/remarks" hint={t("noNames")} optional />
        <PhotoFields correctedId={correctedId} />
        {hasIrregularities && <Measures />}
        <MoreFields title={t(hasIrregularities ? "moreFinding" : "moreOutcome")} fields={foldedOutcome}>
          {!hasIrregularities && <Choices pointer="/measures" />}
          <Grid>{schemaFields("", "recovered/amount recovered/currency author/confidence")}</Grid>
          {!isDismissal && <Suspicions />}
        </MoreFields>
      </Section>
    </>
  );
}

function Route(): ReactElement {
  return (
    <>
      <Grid>
        <SchemaField pointer="/route/departure" />
        <SchemaField pointer="/route/destination" />
      </Grid>
      <Entries pointer="/route/via">
        {(path) => (
          <Grid>
            <SchemaField pointer={path} />
          </Grid>
        )}
      </Entries>
    </>
  );
}

/** The measures that say whether customs kept the goods. */
const DISPOSALS = ["seized", "destroyed", "released", "returned"];

/** The measures of a result with irregularities, with a reminder if goods were found and their fate is not stated. */
function Measures(): ReactElement {
  const t = useText("resultEntry");
  const { document } = useEditor();
  const words = useWords();
  const hasFoundGoods = listAt(document, "/irregularities").some(
    (it) => textAt(it, "/quantity/amount") || categoryOf(textAt(it, "/type")) === "narcotics",
  );
  const hasDisposal = listAt(document, "/measures").some((it) => DISPOSALS.includes(String(it)));
  return (
    <Stack>
      <Choices pointer="/measures" />
      <div aria-live="polite">
        {hasFoundGoods && !hasDisposal && (
          <Note tone="suspended">
            <b>{t("askSeized")}</b> {t("askSeizedHint", { measure: words.value("/measures/0", "seized") })}
          </Note>
        )}
      </div>
    </Stack>
  );
}

function Suspicions(): ReactElement {
  return (
    <Entries pointer="/selection/suspicions">
      {(path) => (
        <Grid>
          <SchemaField pointer={`${path}/type`} wide />
          {schemaFields(path, "verdict line")}
        </Grid>
      )}
    </Entries>
  );
}

/** The fields of one line of goods in the consignment. */
function Line({ pointer: path }: { pointer: string }): ReactElement {
  const t = useText("resultFields", "resultEntry");
  const { document } = useEditor();
  const { label } = useWords();
  return (
    <Stack>
      <Grid>
        <SchemaField pointer={`${path}/hs`} />
        <SchemaField pointer={`${path}/description`} wide />
        <SchemaField pointer={`${path}/origin`} />
      </Grid>
      <MoreFields
        title={t("details")}
        fields={childPointers(path, "line national_code net_mass quantity value checked")}
      >
        <Grid>
          {schemaFields(path, "line national_code quantity/amount quantity/unit net_mass value/amount value/currency")}
        </Grid>
        <fieldset>
          <legend>
            <h3>{t("field.checked")}</h3>
          </legend>
          <Grid>
            {fieldsOf(`${path}/checked`).map((pointer) => (
              <Fragment key={pointer}>
                <SchemaField pointer={`${pointer}/verdict`} label={label(pointer)} />
                <SchemaField
                  pointer={`${pointer}/found`}
                  applies={textAt(document, `${pointer}/verdict`) === "wrong"}
                />
              </Fragment>
            ))}
          </Grid>
        </fieldset>
      </MoreFields>
    </Stack>
  );
}

function Irregularity({ pointer: path }: { pointer: string }): ReactElement {
  const t = useText("resultEntry");
  const { document } = useEditor();
  const isNarcotics = categoryOf(textAt(document, `${path}/type`)) === "narcotics";
  return (
    <Stack>
      <Grid>
        <SchemaField pointer={`${path}/type`} wide />
        <SchemaField pointer={`${path}/severity`} />
        <SchemaField pointer={`${path}/concealment`} optional />
        <SchemaField pointer={`${path}/goods`} wide optional />
        <SchemaField pointer={`${path}/quantity/amount`} optional />
        <SchemaField pointer={`${path}/quantity/unit`} />
        {fieldsOf(`${path}/drug`).map((it) => (
          <SchemaField key={it} pointer={it} applies={isNarcotics} />
        ))}
      </Grid>
      <MoreFields title={t("details")} fields={childPointers(path, "line hs national_code note")}>
        <Grid>{schemaFields(path, "line hs national_code")}</Grid>
        <SchemaField pointer={`${path}/note`} hint={t("noNames")} />
      </MoreFields>
    </Stack>
  );
}
