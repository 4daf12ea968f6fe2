import { hosts } from "../../api/store";
import { showObject } from "../../parts/section";
import { t } from "../../text";
import { Page } from "../../ui/Page";
import { HostForm } from "../later";

export function AddHost() {
  return (
    <Page title={t.host.add} parent={{ path: hosts.path, title: t.host.title }} summary={t.setup.help.host}>
      <div class="card narrow">
        <HostForm onAdded={(id) => showObject(hosts, id)} />
      </div>
    </Page>
  );
}
