import type { Deployment } from "../../api/store";
import { NumberInput } from "../../parts/fields";
import { t } from "../../text";
import { deletedTexts } from "../../texts/deleted";
import { Checkbox } from "../../ui/Form";
import { AddressLimitInput } from "../tenancy/Addresses";
import { changeSettings, Setting } from "./Setting";

/** SelfService has the settings for what new clusters and tenants start with, and for undoing deletions. */
export function SelfService({ deployment }: { deployment: Deployment }) {
  const { creatorOwns, addressLimit, undoDays = 0, undoLimitGb = 0 } = deployment;
  const undo = deletedTexts.setting;
  return (
    <>
      <Setting
        title={t.creator.title}
        help={t.creator.help}
        fields={<Checkbox label={t.creator.label} name="owns" defaultChecked={creatorOwns} />}
        send={(values) => changeSettings({ creatorOwns: Boolean(values("owns")) })}
      >
        <p>{creatorOwns ? t.creator.on : t.creator.off}</p>
      </Setting>
      <Setting
        title={t.addressLimit.setting}
        help={t.addressLimit.settingHelp}
        fields={<AddressLimitInput initial={addressLimit} />}
        send={(values) => changeSettings({ addressLimit: values("limit") })}
      >
        <p>{t.addressLimit.value(addressLimit)}</p>
      </Setting>
      <Setting
        title={undo.title}
        help={undo.help}
        fields={
          <>
            <NumberInput label={undo.days} hint={undo.daysHint} name="days" max={365} initial={undoDays} />
            <NumberInput
              label={undo.limit}
              hint={undo.limitHint}
              name="limit"
              unit="GB"
              initial={undoLimitGb}
            />
          </>
        }
        send={(values) =>
          changeSettings({ undoDays: Number(values("days")), undoLimitGb: Number(values("limit")) })
        }
      >
        <p>{undoDays ? undo.on(undoDays, undoLimitGb) : undo.off}</p>
      </Setting>
    </>
  );
}
