import { useState } from "preact/hooks";
import { upload, uploadImage, uploadProblem, uploadWarnings } from "../../api/upload";
import { bytes } from "../../format";
import { t } from "../../text";
import { Button } from "../../ui/Button";
import { FormDialog } from "../../ui/Dialog";
import { Input } from "../../ui/Form";
import { InlineForm } from "../../ui/InlineForm";
import { Meter } from "../../ui/Meter";
import { ProblemNotice } from "../../ui/Notice";
import { toast } from "../../ui/toast";

const text = t.image;

/** nameOf makes a valid name of a file's name, as the command line does: "cloud (1).img" becomes "cloud-1.img". */
function nameOf(file: string) {
  if (/^[a-z0-9][a-z0-9._-]{0,62}$/i.test(file)) return file;
  const name = file
    .normalize("NFD")
    .replace(/[\u0300-\u036f]/g, "")
    .replace(/[^A-Za-z0-9._-]+/g, "-")
    .replaceAll("-.", ".")
    .replace(/^[._-]+|[._-]+$/g, "");
  return name.slice(0, 63) || "image";
}

/** useUploadFields returns the fields for a file and its name, and the function that starts the upload. */
function useUploadFields() {
  const [file, setFile] = useState<File>();
  const [typed, setTyped] = useState("");
  const proposed = file && nameOf(file.name);
  const name = typed.trim() || (proposed ?? "");
  const fields = (
    <>
      <Input
        label={text.file}
        type="file"
        hint={text.fileHint}
        required
        onChange={(event) => setFile(event.currentTarget.files?.[0])}
      />
      <Input label={t.field.name} placeholder={proposed} value={typed} onValue={setTyped} />
    </>
  );
  function start() {
    if (file) void uploadImage(file, name).then((stored) => stored && toast(text.uploaded(name)));
    return Promise.resolve();
  }
  return { fields, start };
}

export function UploadDialog() {
  const { fields, start } = useUploadFields();
  return (
    <FormDialog title={text.upload} verb={text.upload} send={start}>
      {fields}
    </FormDialog>
  );
}

export function UploadForm() {
  const { fields, start } = useUploadFields();
  return (
    <>
      <UploadProgress />
      {!upload.value && (
        <InlineForm verb={text.upload} send={start}>
          {fields}
        </InlineForm>
      )}
    </>
  );
}

function UploadResult() {
  return (
    <>
      <ProblemNotice problem={uploadProblem.value} />
      {uploadWarnings.value.map((warning) => (
        <ProblemNotice key={warning.message} tone="warn" problem={warning} />
      ))}
    </>
  );
}

/** UploadProgress shows the running upload, or why the last one failed. */
export function UploadProgress() {
  if (!upload.value) return <UploadResult />;
  const { name, sent, size, cancel } = upload.value;
  const sending = sent < size;
  return (
    <div class="card">
      <Meter
        label={text.uploading(name)}
        tone="busy"
        used={sent}
        limit={size}
        format={bytes}
        caption={sending ? text.continues : text.storing}
      />
      <div class="actions">{sending && <Button onClick={cancel}>{text.cancelUpload}</Button>}</div>
    </div>
  );
}
