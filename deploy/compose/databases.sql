\getenv password POSTGRES_PASSWORD
CREATE ROLE assent LOGIN PASSWORD :'password';
CREATE DATABASE orders OWNER assent;
CREATE DATABASE stock OWNER assent;
