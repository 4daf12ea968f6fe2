// How nodes reach the outside: the proxy, registry mirrors and trusted CAs.
import { useState } from "preact/hooks";
import { ApiError, type Schema } from "../../api/client";
import { certificatesOf, contentOf, withoutKey, words } from "../../input";
import { t } from "../../text";
import { Input, Textarea, type Values } from "../../ui/Form";
import { toastError } from "../../ui/toast";
import { DNSAndTime } from "./DNSAndTime";
import { Passwords } from "./Passwords";
import { changeSettings, pairs, Setting } from "./Setting";

const text = t.settings;

export default function Outbound({
  egress,
  passwordsFor,
}: {
  egress: Schema["Egress"];
  passwordsFor: string[];
}) {
  return (
    <>
      <ProxySetting proxy={egress.proxy ?? {}} />
      <Mirrors mirrors={egress.registryMirrors ?? []} />
      <Authorities bundle={egress.trustBundle ?? ""} />
      <Passwords accounts={passwordsFor} />
      <DNSAndTime egress={egress} />
    </>
  );
}

function ProxySetting({ proxy: { httpProxy, httpsProxy, noProxy } }: { proxy: Schema["Proxy"] }) {
  function send(values: Values) {
    const proxy = {
      httpProxy: values("http").trim(),
      httpsProxy: values("https").trim(),
      noProxy: words(values("except")),
    };
    return changeSettings({ egress: { proxy } });
  }
  const example = "http://proxy.example:3128";
  const fields = (
    <>
      <Input label={text.httpProxy} name="http" defaultValue={httpProxy} placeholder={example} />
      <Input label={text.httpsProxy} name="https" defaultValue={httpsProxy} placeholder={example} />
      <Input label={text.noProxy} name="except" defaultValue={noProxy?.join(", ")} hint={text.noProxyHint} />
    </>
  );
  return (
    <Setting title={text.proxy} help={text.outbound} fields={fields} send={send}>
      {pairs([
        [text.httpProxy, httpProxy],
        [text.httpsProxy, httpsProxy],
        [text.noProxy, noProxy?.join(", ")],
      ])}
    </Setting>
  );
}

function parseMirrors(lines: string): Schema["RegistryMirror"][] {
  return lines.split("\n").flatMap((line) => {
    const [registry, ...endpoints] = words(line);
    if (!registry) return [];
    if (endpoints.length === 0) throw new ApiError({ message: text.mirrorMissing(registry) });
    return [{ registry, endpoints }];
  });
}

function Mirrors({ mirrors }: { mirrors: Schema["RegistryMirror"][] }) {
  const lines = mirrors.map(({ registry, endpoints }) => [registry, ...endpoints].join(" "));
  return (
    <Setting
      title={text.mirrors}
      help={text.outbound}
      fields={
        <Textarea
          label={text.mirrors}
          name="mirrors"
          hint={text.mirrorsHint}
          defaultValue={lines.join("\n")}
        />
      }
      send={(values) => changeSettings({ egress: { registryMirrors: parseMirrors(values("mirrors")) } })}
    >
      {pairs(mirrors.map(({ registry, endpoints }) => [registry, endpoints.join(", ")]))}
    </Setting>
  );
}

function Authorities({ bundle }: { bundle: string }) {
  const count = bundle.match(/BEGIN CERTIFICATE/g)?.length;
  return (
    <Setting
      title={text.authorities}
      help={text.outbound}
      fields={<BundleFields initial={bundle} />}
      send={(values) => changeSettings({ egress: { trustBundle: withoutKey(values("bundle")) } })}
    >
      {count && <p>{text.certificates(count)}</p>}
    </Setting>
  );
}

function BundleFields({ initial }: { initial: string }) {
  const [bundle, setBundle] = useState(initial);
  function add(file?: File) {
    if (!file) return;
    contentOf(file)
      .then(certificatesOf)
      .then((pem) => setBundle((old) => `${old.trim()}\n${pem}`.trim()), toastError);
  }
  return (
    <>
      <Textarea
        label={text.authoritiesText}
        name="bundle"
        rows={10}
        hint={text.authoritiesHint}
        value={bundle}
        onValue={setBundle}
      />
      <Input
        label={text.authoritiesFile}
        type="file"
        onChange={(event) => add(event.currentTarget.files?.[0])}
      />
    </>
  );
}
