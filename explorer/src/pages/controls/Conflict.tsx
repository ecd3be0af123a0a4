/** The changes that colleagues made to a control result while the user was correcting it. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { api, ok } from "../../api/client";
import { Changes } from "../../records/Changes";
import type { Edit } from "../../records/draft";
import { useEditor } from "../../records/inputs";
import { get, type Json, type JsonObject } from "../../records/json";
import { type } from "../../records/results";
import { useWords } from "../../records/words";
import { useFormat, useText } from "../../text";
import { Loaded, Note } from "../../ui/feedback";
import { Button, Check } from "../../ui/fields";
import { Stack } from "../../ui/layout";
import { allPages } from "../../ui/tables";

export function Conflict({ id, edit }: { id: string; edit: Edit }): ReactElement {
  const { began: startVersion, follows: newestVersion, base: newestDocument } = edit;
  const t = useText("resultEntry");
  const words = useWords();
  const format = useFormat();
  const { document, clashes, change } = useEditor();
  const [confirmed, setConfirmed] = useState(false);
  const versions = useQuery({
    queryKey: ["controls", "conflict", id, startVersion, newestVersion],
    queryFn: () =>
      allPages(async (cursor) => {
        const params = { path: { type, id }, query: { from: Number(cursor ?? startVersion + 1) } };
        const page = await ok(api.GET("/v1/records/{type}/{id}/versions", { params }));
        return { rows: page.versions.filter((it) => it.version <= newestVersion), next: page.next?.toString() };
      }),
    gcTime: 0,
  });
  const formatField = (source: JsonObject, pointer: string): string =>
    words.value(pointer, get(source, pointer)) || "–";
  return (
    <div role="alert">
      <Note tone="suspended">
        <Stack>
          <p>{t("conflict", { version: newestVersion })}</p>
          <Loaded query={versions}>
            {(newerVersions) =>
              newerVersions.map((version) => (
                <div key={version.version}>
                  <strong>
                    {words.value("/author/pseudonym", get(version.author as Json, "/pseudonym"))},{" "}
                    {format.time(version.recorded_ms)}
                  </strong>
                  <Changes version={version} />
                </div>
              ))
            }
          </Loaded>
          {clashes.map((pointer) => (
            <p key={pointer}>
              {t("clash", {
                field: words.path(pointer),
                mine: formatField(document, pointer),
                theirs: formatField(newestDocument, pointer),
              })}{" "}
              <Button kind="link" onClick={() => change(pointer, get(newestDocument, pointer))}>
                {t("takeTheirs")}
              </Button>
            </p>
          ))}
          {clashes.length > 0 && <Check required label={t("keepMine")} checked={confirmed} onChange={setConfirmed} />}
        </Stack>
      </Note>
    </div>
  );
}
