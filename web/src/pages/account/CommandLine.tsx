import { Download } from "lucide-preact";
import { api } from "../../api/client";
import { session } from "../../api/stream";
import { bytes, shellWord } from "../../format";
import { t } from "../../text";
import { Copyable } from "../../ui/Copy";
import { Card, Loading } from "../../ui/Page";
import { useAsync } from "../../ui/useAsync";

/** An Archive is an entry of /downloads/index.json, which is not part of the API. */
interface Archive {
  os: string;
  arch: string;
  name: string;
  url: string;
  size: number;
}

const text = t.commandLine;

async function listArchives(): Promise<Archive[]> {
  const response = await fetch("/downloads/index.json", { signal: AbortSignal.timeout(30_000) });
  return response.ok ? ((await response.json()) as { files: Archive[] }).files : [];
}

/** readFingerprint returns the SHA-256 of the server's CA, which every answer has in a header. */
async function readFingerprint(): Promise<string | undefined> {
  const { response } = await api.GET("/v1/info");
  return response.headers.get("Pleiad-Ca")?.split(",")[0];
}

function loginCommands(fingerprint?: string): string {
  const pin = fingerprint ? ` --fingerprint ${shellWord(fingerprint)}` : "";
  const subject = session.value?.subject ?? "";
  const login = subject.includes(":") ? "" : ` --username ${shellWord(subject)}`;
  return `pleiad target set ${location.origin}${pin}\npleiad target login${login}`;
}

export function CommandLine() {
  const { value, problem } = useAsync(listArchives, []);
  const fingerprint = useAsync(readFingerprint, []).value;
  if (!value && !problem) return <Loading />;
  const archives = value ?? [];
  return (
    <div class="stack narrow">
      <Card title={text.title}>
        <p class="muted">{archives.length > 0 ? text.download : text.noDownloads}</p>
        <div class="actions">
          {archives.map(({ os, arch, name, url, size }) => (
            <a key={name} class="button" href={url} download={name} title={`${name} · ${bytes(size)}`}>
              <Download />
              {text.systems[os] ?? os} {arch}
            </a>
          ))}
        </div>
        <p class="muted">{text.connect}</p>
        <Copyable block text={loginCommands(fingerprint)} />
        {fingerprint && <p class="muted">{text.fingerprint}</p>}
      </Card>
    </div>
  );
}
