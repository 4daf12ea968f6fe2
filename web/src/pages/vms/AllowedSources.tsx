// The dialog that says who may connect to a VM.
import { api, on } from "../../api/client";
import type { VM } from "../../api/store";
import { t } from "../../text";
import { FormDialog } from "../../ui/Dialog";
import { Input, type Values } from "../../ui/Form";

const hint = "Such as 10.1.0.0/16, cluster:web, vm:jump, or none. Leave it empty to allow everybody.";

export function AllowedSources({ vm }: { vm: VM }) {
  const send = (values: Values) =>
    api.POST("/v1/vms/{id}/set_allowed_sources", { ...on(vm), body: { allowedSources: values("sources") } });
  return (
    <FormDialog title={`${t.vm.firewall}: ${vm.name}`} verb={t.save} send={send}>
      <Input label={t.vm.sources} name="sources" hint={hint} defaultValue={vm.allowedSources} />
    </FormDialog>
  );
}
