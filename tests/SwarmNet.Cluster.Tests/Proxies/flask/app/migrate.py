from shop import RELEASE, query

query("create table if not exists orders (name text primary key, shipped_by text)")
query(f"alter table orders add column if not exists since_{RELEASE} text")
