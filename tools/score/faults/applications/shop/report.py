import psycopg2

with psycopg2.connect(connect_timeout=5) as db, db.cursor() as cursor:
    cursor.execute("SELECT count(*), sum(total) FROM orders")
    count, revenue = cursor.fetchone()
    print(f"{count} orders, revenue {revenue}")
