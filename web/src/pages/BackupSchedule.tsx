// The dialog that changes when a cluster is backed up and tested.
import { on } from "../api/client";
import type { Cluster } from "../api/store";
import { ChangeDialog, type Change } from "../parts/ChangeDialog";
import { NumberInput } from "../parts/fields";
import { t } from "../text";
import { scheduleTexts } from "../texts/schedule";
import { Checkbox } from "../ui/Form";
import { hasChangeLog, hasTests, retentionOf, scheduleOf } from "./Backups";

const weekMinutes = 7 * 24 * 60;

/** testsOf returns whether a cluster has scheduled restore tests, and the minutes between them. */
function testsOf({ backupSchedule, restoreTests }: Cluster) {
  const { skipTests, testIntervalMinutes } = backupSchedule ?? {};
  return {
    on: !skipTests && Boolean(testIntervalMinutes ?? restoreTests?.byDefault),
    minutes: testIntervalMinutes ?? weekMinutes,
  };
}

export function BackupSchedule({ cluster }: { cluster: Cluster }) {
  const { disabled, intervalMinutes, keep, retentionMinutes } = scheduleOf(cluster);
  const tests = testsOf(cluster);
  const change: Change = (api, values) =>
    api.PUT("/v1/clusters/{id}/backup_schedule", {
      ...on(cluster),
      body: {
        ...cluster.backupSchedule,
        disabled: !values("enabled"),
        intervalMinutes: Number(values("interval")),
        keep: Number(values("keep")),
        retentionMinutes: Number(values("retention")) || undefined,
        ...(hasTests(cluster) && {
          skipTests: !values("tested"),
          testIntervalMinutes: Number(values("testInterval")),
        }),
      },
    });
  return (
    <ChangeDialog title={t.backup.changeSchedule} verb={t.save} change={change}>
      <Checkbox label={scheduleTexts.enabled} name="enabled" defaultChecked={!disabled} />
      <div class="columns">
        <NumberInput label={scheduleTexts.interval} name="interval" min={5} initial={intervalMinutes} />
        <NumberInput label={scheduleTexts.keep} name="keep" min={1} initial={keep} />
      </div>
      {hasChangeLog(cluster) && (
        <NumberInput
          label={scheduleTexts.retention}
          hint={scheduleTexts.retentionHint}
          name="retention"
          min={5}
          required={false}
          initial={retentionMinutes}
          placeholder={String(retentionOf(cluster))}
        />
      )}
      {hasTests(cluster) && (
        <>
          <Checkbox label={scheduleTexts.testsEnabled} name="tested" defaultChecked={tests.on} />
          <NumberInput
            label={scheduleTexts.testInterval}
            name="testInterval"
            min={5}
            initial={tests.minutes}
          />
        </>
      )}
    </ChangeDialog>
  );
}
