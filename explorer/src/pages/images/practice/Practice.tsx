/** Practice on reviewed scans. The answers stay in this page: the node never receives them. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { fetchScans } from "../../../records/scans/scans";
import { useText } from "../../../text";
import { Empty, Loaded } from "../../../ui/feedback";
import { Button } from "../../../ui/fields";
import { Actions, Stack } from "../../../ui/layout";
import { Verdict } from "../../../ui/marks";
import { Question } from "./Question";
import { sumOf, type Tally } from "./tally";

const SCANS_PER_ROUND = 20;

export default function Practice(): ReactElement {
  const t = useText("practice");
  const [seed, setSeed] = useState<number>();
  const start = (): void => setSeed(crypto.getRandomValues(new Uint32Array(1))[0]);
  if (seed !== undefined) return <Round key={seed} seed={seed} onAgain={start} />;
  return (
    <Stack>
      <p>{t("lead", { count: SCANS_PER_ROUND })}</p>
      <p>{t("private")}</p>
      <Actions>
        <Button kind="primary" onClick={start}>
          {t("start")}
        </Button>
      </Actions>
    </Stack>
  );
}

function Round({ seed, onAgain }: { seed: number; onAgain: () => void }): ReactElement {
  const t = useText("practice");
  // The key is outside the library's section, so that a new record does not change the running round.
  const query = useQuery({
    queryKey: ["practice", seed],
    queryFn: () => fetchScans({ practice: seed, limit: SCANS_PER_ROUND }),
    staleTime: Infinity,
    gcTime: 0,
  });
  const [index, setIndex] = useState(0);
  const [tallies, setTallies] = useState<Tally[]>([]);
  const tally = t("tally", { ...sumOf(tallies) });
  return (
    <Loaded query={query}>
      {({ rows }) => {
        const scan = rows[index];
        if (rows.length === 0) return <Empty>{t("noScans")}</Empty>;
        if (!scan)
          return (
            <Stack>
              <Verdict tone="neutral" detail={tally}>
                {t("finished", { count: tallies.length })}
              </Verdict>
              <Actions>
                <Button kind="primary" onClick={onAgain}>
                  {t("again")}
                </Button>
              </Actions>
            </Stack>
          );
        return (
          <Stack>
            <p>
              <strong>{t("progress", { number: index + 1, count: rows.length })}</strong> {t("soFar")} {tally}
            </p>
            <Question
              key={index}
              outline={scan}
              onAnswer={(it) => setTallies([...tallies, it])}
              onNext={() => setIndex(index + 1)}
            />
          </Stack>
        );
      }}
    </Loaded>
  );
}
