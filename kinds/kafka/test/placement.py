"""Plays resizes through layout.py, with the racks and sizes that real clusters on one machine do not have."""

import random
import unittest
from collections import Counter

import layout
from layout import Key, Partition


def settle(partitions, plan):
    """Applies a plan in batches as moving.py does, and returns the number of moves."""
    moves = 0

    while batch := layout.first_batch(plan(partitions)):
        for partition, replicas in batch:
            partition.replicas = replicas
        moves += len(batch)
        assert moves <= len(partitions), "got a partition that moves twice, want each to move once"

    return moves


def cluster(racks, copies, seed=1):
    sizes = random.Random(seed)
    placer = layout.Placer(racks, [])
    partitions = [Partition(Key(f"topic{n // 60}", n % 60), [], [], 1, size=sizes.randrange(1 << 28)) for n in range(240)]

    for partition in partitions:
        partition.replicas = placer.extend([], copies, partition.size)

    return partitions


class Placement(unittest.TestCase):
    def test_new_broker_takes_an_equal_share_of_each_topic(self):
        racks = dict.fromkeys((1, 2, 3, 4))
        partitions = cluster(dict.fromkeys((1, 2, 3)), 3)

        self.assertEqual(settle(partitions, lambda now: layout.take_share(4, racks, now)), 180)
        self.assertEqual(set(Counter((p.key.topic, broker) for p in partitions for broker in p.replicas).values()), {45})

    def test_new_broker_takes_from_the_fullest(self):
        partitions = [Partition(Key("uneven", n), [broker], [broker], broker) for n, broker in enumerate((2, 3, 1, 1, 2, 3, 1, 1))]

        self.assertEqual(settle(partitions, lambda now: layout.take_share(4, dict.fromkeys((1, 2, 3, 4)), now)), 2)
        self.assertEqual(Counter(p.replicas[0] for p in partitions), {1: 2, 2: 2, 3: 2, 4: 2})

    def test_copies_stay_in_three_racks(self):
        racks = {1: "a", 2: "b", 3: "c", 4: "a", 5: "b"}
        partitions = cluster(racks, 3)
        racks[6] = "c"

        for plan in (lambda now: layout.take_share(6, racks, now), lambda now: layout.evacuate(1, racks, now)):
            self.assertGreater(settle(partitions, plan), 0)
            self.assertEqual({tuple(sorted(racks[broker] for broker in p.replicas)) for p in partitions}, {("a", "b", "c")})

    def test_leaving_broker_fills_the_others_evenly(self):
        racks = dict.fromkeys(range(1, 6))
        partitions = cluster(racks, 2)

        settle(partitions, lambda now: layout.evacuate(5, racks, now))

        load = layout.Placer(racks, partitions).load
        self.assertEqual(load.keys(), {1, 2, 3, 4})
        self.assertLess(max(load.values()) / min(load.values()), 1.05)

    def test_last_copy_is_never_dropped(self):
        alone = Partition(Key("alone", 0), [1], [1], 1)
        offline = Partition(Key("offline", 0), [1], [1], None)

        self.assertEqual(list(layout.evacuate(1, {1: None}, [alone])), [])
        self.assertEqual(list(layout.evacuate(1, {2: None}, [offline])), [])

    def test_only_the_action_adds_copies_to_topics_of_users(self):
        racks = dict.fromkeys((1, 2, 3))
        partitions = [Partition(Key(topic, 0), [2], [2], 2) for topic in ("orders", layout.OFFSETS_TOPIC)]

        settle(partitions, lambda now: layout.add_copies(3, racks, now, only_internal=True))
        self.assertEqual([p.replicas for p in partitions], [[2], [2, 1, 3]])


unittest.main()
