"""Runs Django's own migrations and some queries, on the database that libpq's variables name."""

import django
from django.conf import settings
from django.core.management import call_command
from django.db import transaction

settings.configure(
    INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes", "django.contrib.sessions"],
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "app", "DISABLE_SERVER_SIDE_CURSORS": True}},
    SECRET_KEY="test",
    USE_TZ=True,
)
django.setup()
call_command("migrate")

from django.contrib.auth.models import Group, User  # noqa: E402 (the models need the settings)

users = User.objects.bulk_create(User(username=f"user{n}") for n in range(500))
with transaction.atomic():
    group = Group.objects.create(name="even")
    group.user_set.add(*users[::2])
    User.objects.select_for_update().filter(username="user1").update(is_staff=True)

print(f"users: {sum(1 for _ in User.objects.iterator())}, in the group: {User.objects.filter(groups__name='even').count()}")
