/** The fields of the entry form, in the order in which an inspector learns the facts during a control. */
import { Fragment, type ReactElement } from "react";
import { textAt } from "../../records/json";
import { categoryOf, fieldsOf } from "../../records/schema";
import { useWords } from "../../records/words";
import { useText } from "../../text";
import { Section, Stack } from "../../ui/layout";
import { Choices, Entries, Grid, Item, More, useEditor } from "./inputs";
import { OperatorField } from "./OperatorField";
import { PhotoFields } from "./Photos";
import { Prompt } from "./Prompt";

const childPointers = (path: string, names: string): string[] => names.split(" ").map((name) => `${path}/${name}`);
const items = (path: string, names: string): ReactElement[] =>
  childPointers(path, names).map((it) => <Item key={it} at={it} />);

export function EntryFields({ correcting }: { correcting: boolean }): ReactElement {
  const t = useText("controls", "resultEntry", "common");
  const { document } = useEditor();
  const reason = textAt(document, "/selection/reason");
  const dismissal = document.kind === "dismissal";
  return (
    <>
      {/* The defaults of the first two fields are usually correct, so the third field gets the focus. */}
      <Grid>
        <Item at="/kind" required />
        <Item at="/controlled" required />
        <Item at="/reference" required wide readOnly={correcting} autoFocus={!correcting} />
      </Grid>
      <Section title={t("consignment")}>
        <Grid>
          <Item at="/direction" required />
          <Item at="/transport_mode" required />
          <Item at="/place" optional />
        </Grid>
        <Entries at="/identifiers">
          {(path) => (
            <Grid>
              <Item at={`${path}/scheme`} />
              <Item at={`${path}/value`} wide />
            </Grid>
          )}
        </Entries>
        <Entries at="/lines">{(path) => <Line at={path} />}</Entries>
        <More title={t("moreConsignment")} fields={childPointers("", "office hs_edition route operators")}>
          <Grid>{items("", "office route/departure route/destination hs_edition")}</Grid>
          <Entries at="/route/via">
            {(path) => (
              <Grid>
                <Item at={path} />
              </Grid>
            )}
          </Entries>
          <Entries at="/operators">{(path) => <OperatorField at={path} />}</Entries>
        </More>
      </Section>
      <Section title={t("control")}>
        <Grid>
          <Item at="/selection/reason" required />
          <Item at="/selection/rule" when={reason === "risk-rule"} />
          <Item at="/selection/model" when={reason === "model"} />
          <Item at="/selection/score" when={reason === "model"} optional />
        </Grid>
        {dismissal && <Suspicions />}
        <Choices at="/controls" />
        <Prompt document={document} />
        <More title={t("morePrompt")} fields={["/prompted_by"]}>
          <Grid>
            <Item at="/prompted_by/member" />
            <Item at="/prompted_by/id" wide hint={t("promptHint")} />
          </Grid>
        </More>
      </Section>
      <Section title={t("finding")}>
        <Grid>
          <Item at="/result" required wide />
          <Item at="/author/method" required />
          <Item at="/seals" optional />
        </Grid>
        <Entries at="/irregularities">{(path) => <Irregularity at={path} />}</Entries>
        <Item at="/author/remarks" hint={t("noNames")} optional />
        <PhotoFields />
        <More
          title={t("moreOutcome")}
          fields={childPointers("", `measures recovered author/confidence${dismissal ? "" : " selection/suspicions"}`)}
        >
          <Choices at="/measures" />
          <Grid>{items("", "recovered/amount recovered/currency author/confidence")}</Grid>
          {!dismissal && <Suspicions />}
        </More>
      </Section>
    </>
  );
}

function Suspicions(): ReactElement {
  return (
    <Entries at="/selection/suspicions">
      {(path) => (
        <Grid>
          <Item at={`${path}/type`} wide />
          {items(path, "verdict line")}
        </Grid>
      )}
    </Entries>
  );
}

function Line({ at: path }: { at: string }): ReactElement {
  const t = useText("resultFields", "resultEntry");
  const { document } = useEditor();
  const { label } = useWords();
  return (
    <Stack>
      <Grid>
        <Item at={`${path}/hs`} />
        <Item at={`${path}/description`} wide />
        <Item at={`${path}/origin`} />
      </Grid>
      <More title={t("details")} fields={childPointers(path, "line national_code net_mass quantity value checked")}>
        <Grid>
          {items(path, "line national_code quantity/amount quantity/unit net_mass value/amount value/currency")}
        </Grid>
        <fieldset>
          <legend>
            <h3>{t("field.checked")}</h3>
          </legend>
          <Grid>
            {fieldsOf(`${path}/checked`).map((pointer) => (
              <Fragment key={pointer}>
                <Item at={`${pointer}/verdict`} label={label(pointer)} />
                <Item at={`${pointer}/found`} when={textAt(document, `${pointer}/verdict`) === "wrong"} />
              </Fragment>
            ))}
          </Grid>
        </fieldset>
      </More>
    </Stack>
  );
}

function Irregularity({ at: path }: { at: string }): ReactElement {
  const t = useText("resultEntry");
  const { document } = useEditor();
  const narcotics = categoryOf(textAt(document, `${path}/type`)) === "narcotics";
  return (
    <Stack>
      <Grid>
        <Item at={`${path}/type`} wide />
        <Item at={`${path}/severity`} />
        <Item at={`${path}/concealment`} optional />
        <Item at={`${path}/goods`} wide optional />
        <Item at={`${path}/quantity/amount`} optional />
        <Item at={`${path}/quantity/unit`} />
        {fieldsOf(`${path}/drug`).map((it) => (
          <Item key={it} at={it} when={narcotics} />
        ))}
      </Grid>
      <More title={t("details")} fields={childPointers(path, "line hs national_code note")}>
        <Grid>{items(path, "line hs national_code")}</Grid>
        <Item at={`${path}/note`} hint={t("noNames")} />
      </More>
    </Stack>
  );
}
