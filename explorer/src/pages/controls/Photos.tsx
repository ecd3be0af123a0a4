/** The photos of a result: on its page, and in the entry form. */
import { useMutation } from "@tanstack/react-query";
import { type ReactElement, useEffect, useRef, useState } from "react";
import { baseUrl } from "../../api/client";
import { digestOf, upload } from "../../api/files";
import { SchemaField, useEditor } from "../../records/inputs";
import inputCss from "../../records/inputs.module.css";
import { type Json, type JsonObject, listAt, textAt } from "../../records/json";
import { formatOf, withoutMetadata } from "../../records/photos/metadata";
import { type } from "../../records/results";
import { useText } from "../../text";
import { ErrorNote, Note } from "../../ui/feedback";
import { Button, Field } from "../../ui/fields";
import { FileDrop } from "../../ui/FileDrop";
import { Section } from "../../ui/layout";
import css from "./controls.module.css";

/** The limits that the schema of a control result sets: the number of photos, and the size of each photo. */
const MAX_PHOTOS = 20;
const MAX_MIB = 32;

const PREVIEW_WIDTH = "640";

interface RecordId {
  id: string;
  member?: string;
}

/** The photos on a result's page. Showing a photo counts as a read, which is reported to the owner. */
export function Photos({ document, ...recordId }: RecordId & { document: JsonObject }): ReactElement | false {
  const t = useText("resultFields");
  const photos = listAt(document, "/photos").filter((it) => /^[0-9a-f]{64}$/.test(textAt(it, "/sha256")));
  return (
    photos.length > 0 && (
      <Section title={t("field.photos")}>
        <div className={css.photos}>
          {photos.map((it, index) => (
            <Photo key={textAt(it, "/sha256") + index} photo={it} number={index + 1} {...recordId} />
          ))}
        </div>
      </Section>
    )
  );
}

function Photo({ photo, number, id, member }: RecordId & { photo: Json; number: number }): ReactElement {
  const t = useText("resultFields", "resultEntry", "common");
  const [hasFailed, setFailed] = useState(false);
  const photoUrl = (query: Record<string, string>): string =>
    `${baseUrl}/v1/records/${type}/${id}/files/${textAt(photo, "/sha256")}?${new URLSearchParams({ ...(member && { member }), ...query })}`;
  const name = textAt(photo, "/caption") || t("entry.photos", { n: number });
  const fileName = `${id}-${number}.${textAt(photo, "/format") === "png" ? "png" : "jpeg"}`;
  return (
    <figure>
      {hasFailed ? (
        <p>{t("noPhoto")}</p>
      ) : (
        <img loading="lazy" alt={name} src={photoUrl({ width: PREVIEW_WIDTH })} onError={() => setFailed(true)} />
      )}
      <figcaption>
        {name}{" "}
        <a href={photoUrl({})} download={fileName} aria-label={`${t("download")}: ${name}`}>
          {t("download")}
        </a>
      </figcaption>
    </figure>
  );
}

/** `correctedId` is the id of the result whose photos the form starts with. */
export function PhotoFields({ correctedId }: { correctedId?: string }): ReactElement {
  const t = useText("resultEntry", "resultFields", "common");
  const editor = useEditor();
  // The user may continue typing during an upload, so the upload must update the latest state of the editor.
  const latestEditor = useRef(editor);
  useEffect(() => void (latestEditor.current = editor));
  const photos = listAt(editor.document, "/photos");
  /** The digests of the added photos that had metadata. */
  const [cleaned, setCleaned] = useState<string[]>([]);
  /** The names of the files, by the digest of the stored photo. A record does not keep them. */
  const [fileNames, setFileNames] = useState<Record<string, string>>({});
  async function uploadPhoto(file: File): Promise<JsonObject> {
    const { name } = file;
    if (file.size > MAX_MIB << 20) throw new Error(t("notPhoto", { name, size: MAX_MIB }));
    const original = new Uint8Array(await file.arrayBuffer());
    const format = formatOf(original);
    if (!format) throw new Error(t("notPhoto", { name, size: MAX_MIB }));
    if (format !== "jpeg" && format !== "png")
      throw new Error(t("otherPhotoFormat", { name, format: format.toUpperCase() }));
    const content = withoutMetadata(original, format);
    if (!content) throw new Error(t("damagedPhoto", { name }));
    const stored = new Blob([content]);
    const sha256 = await digestOf(stored, new AbortController().signal, () => undefined);
    await upload(stored, sha256, () => undefined);
    if (content.length !== original.length || content.some((it, index) => it !== original[index]))
      setCleaned((digests) => [...digests, sha256]);
    setFileNames((names) => ({ ...names, [sha256]: name }));
    return { sha256, bytes: stored.size, format };
  }
  function addPhotos(added: Json[]): void {
    const allPhotos = [...listAt(latestEditor.current.document, "/photos"), ...added];
    const digests = allPhotos.map((it) => textAt(it, "/sha256"));
    latestEditor.current.change(
      "/photos",
      allPhotos.filter((it, index) => digests.indexOf(textAt(it, "/sha256")) === index),
    );
  }
  const {
    mutate,
    isPending,
    error,
    data: refusals = [],
  } = useMutation({
    async mutationFn(files: File[]) {
      if (photos.length + files.length > MAX_PHOTOS) throw new Error(t("tooManyPhotos", { count: MAX_PHOTOS }));
      const uploadedPhotos: Json[] = [];
      const errors: Error[] = [];
      // A refused file must not keep the other files from being added.
      for (const file of files)
        await uploadPhoto(file).then(
          (photo) => uploadedPhotos.push(photo),
          (error: Error) => errors.push(error),
        );
      if (uploadedPhotos.length > 0) addPhotos(uploadedPhotos);
      return errors;
    },
  });
  return (
    <div className={inputCss.entries}>
      {photos.map((photo, index) => (
        <fieldset key={textAt(photo, "/sha256")} aria-label={t("entry.photos", { n: index + 1 })}>
          {correctedId && !fileNames[textAt(photo, "/sha256")] && (
            <div className={css.photos}>
              <Photo photo={photo} number={index + 1} id={correctedId} />
            </div>
          )}
          <SchemaField
            pointer={`/photos/${index}/caption`}
            label={t("captionOf", { n: index + 1 })}
            hint={fileNames[textAt(photo, "/sha256")]}
            optional
          />
          <Button kind="link" onClick={() => editor.change("/photos", photos.toSpliced(index, 1))}>
            {t("remove")}
          </Button>
        </fieldset>
      ))}
      <Field label={t("addPhotos")} hint={t("photosHint")} optional>
        {(control) => (
          <FileDrop
            {...control}
            // Block the submission while photos are still uploading.
            ref={(input) => input?.setCustomValidity(isPending ? t("uploading") : "")}
            multiple
            accept="image/jpeg,image/png"
            onFiles={(files) => isPending || mutate(files)}
          >
            {t(isPending ? "uploading" : "drop")}
          </FileDrop>
        )}
      </Field>
      <div role="status">
        {photos.some((it) => cleaned.includes(textAt(it, "/sha256"))) && <Note>{t("photosCleaned")}</Note>}
      </div>
      {(error ? [error] : refusals).map((it, index) => (
        <ErrorNote key={index} error={it} />
      ))}
    </div>
  );
}
