-- pg_dumpall of the PostgreSQL 15 server that belongs to 75db775.jsonl. Each database has a table `marker` with its own name as
-- the one row. All passwords are made up. Load it as `postgres` into a server that has the role platform_admin.

--
-- PostgreSQL database cluster dump
--


SET default_transaction_read_only = off;

SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;

--
-- Roles
--

CREATE ROLE _midway;
ALTER ROLE _midway WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:xInFZqbiBV+npm0kInk9vg==$/D/6fH2DNNw2BFvmVN6Tuh8xfHKTXVydxbH9Y9TR14Q=:30n5QWkAX23T3MQ6IiSk4Oj9TD4E4vzJn7xG79Co02w=';
COMMENT ON ROLE _midway IS 'covenant:0515a68a-e9b6-4725-b87f-00b431dcb7ff';
CREATE ROLE _once;
ALTER ROLE _once WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:YJbr47Cn623Da6P7YKhbDA==$bhl2xq6mfroiseLMkLuEq7WJcNA8JTzfzzaNbkRTdBQ=:OoKM7xex3mwt9Y0rBP1gJFRFZu7FZ7HYuA1xBY0EGHU=';
COMMENT ON ROLE _once IS 'covenant:f01583c1-4832-43e8-9e8d-724db9751236';
CREATE ROLE _released;
ALTER ROLE _released WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:VBgI61zvV6/ju0BzZ3ai1Q==$/RaweZRgew/h59UueTIue/Vlwx/a9ebwNgrX1+kejRs=:zmzMLKoFIGo9IFfjcO2Zm3uNZtP7tlkEE7DfLZ5sO08=';
COMMENT ON ROLE _released IS 'covenant:6a3d8830-dd1f-49f7-9e42-b3c78ce1976e';
CREATE ROLE _revoked;
ALTER ROLE _revoked WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB NOLOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE _revoked IS 'covenant:784fe6e8-d249-43af-b6f9-73fe952b3929';
CREATE ROLE _twice;
ALTER ROLE _twice WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB NOLOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE _twice IS 'covenant:1cc5473b-98b8-4980-818e-00012360d15b';
CREATE ROLE midway;
ALTER ROLE midway WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:4tsRODS/EyNfOmIMXOledQ==$MHM0a0lJjJXpoGn4aR0CEOPoJhqgdQ8ySgK+Y4lNbfc=:TtMQzgqGTPQDxZaUlW1qamSkJHG3X71w3z+4qHrs0DQ=';
COMMENT ON ROLE midway IS 'covenant:0515a68a-e9b6-4725-b87f-00b431dcb7ff';
CREATE ROLE once;
ALTER ROLE once WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE once IS 'covenant:f01583c1-4832-43e8-9e8d-724db9751236';
CREATE ROLE plain;
ALTER ROLE plain WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:TyR/UHB2zLkp26rg57v25Q==$/Dw4BJAFarqJUq5vxVgr2AuctdETGn6Hp/mtFnVTgl4=:bD1xUG3vKJxyz/XTaoY/8g4kOLdMfoKIEcTF+ZjBYTQ=';
COMMENT ON ROLE plain IS 'covenant:3a1fd671-2bf6-4f2e-8a96-814227cae694';
CREATE ROLE released;
ALTER ROLE released WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE released IS 'covenant:6a3d8830-dd1f-49f7-9e42-b3c78ce1976e';
CREATE ROLE revoked;
ALTER ROLE revoked WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:HWZw7DFDHsbfZsT4BZwRaA==$Ld7Xw06WGrSOEB6mqHnZzAInbVf34AVaX8CiULpc5Wo=:T6x3RNizARUVh8pIkL5nPtWERBttRAzqbQyqLgmUdLg=';
COMMENT ON ROLE revoked IS 'covenant:784fe6e8-d249-43af-b6f9-73fe952b3929';
CREATE ROLE twice;
ALTER ROLE twice WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:DZHZ3pkjHJx/4j0RH+mtMw==$OIPGEq6ObzNM66EVe9QIjn0ivtbgPo0L5abGL4LHFbY=:t9wncmA2zjDmcAvJtZvXySl03YqP39A2+uQYUAJiH7U=';
COMMENT ON ROLE twice IS 'covenant:1cc5473b-98b8-4980-818e-00012360d15b';

--
-- User Configurations
--

--
-- User Config "_midway"
--

ALTER ROLE _midway SET role TO 'midway';

--
-- User Config "_once"
--

ALTER ROLE _once SET role TO 'once';

--
-- User Config "_released"
--

ALTER ROLE _released SET role TO 'released';

--
-- User Config "_revoked"
--

ALTER ROLE _revoked SET role TO 'revoked';

--
-- User Config "_twice"
--

ALTER ROLE _twice SET role TO 'twice';


--
-- Role memberships
--

GRANT _midway TO platform_admin WITH ADMIN OPTION;
GRANT _once TO platform_admin WITH ADMIN OPTION;
GRANT _released TO platform_admin WITH ADMIN OPTION;
GRANT _revoked TO platform_admin WITH ADMIN OPTION;
GRANT _twice TO platform_admin WITH ADMIN OPTION;
GRANT midway TO _midway;
GRANT midway TO platform_admin WITH ADMIN OPTION;
GRANT once TO _once;
GRANT once TO platform_admin WITH ADMIN OPTION;
GRANT plain TO platform_admin WITH ADMIN OPTION;
GRANT released TO _released;
GRANT released TO platform_admin WITH ADMIN OPTION;
GRANT revoked TO _revoked;
GRANT revoked TO platform_admin WITH ADMIN OPTION;
GRANT twice TO _twice;
GRANT twice TO platform_admin WITH ADMIN OPTION;







--
-- Databases
--

--
-- Database "template1" dump
--

\connect template1

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.20 (Debian 15.20-0+deb12u1)
-- Dumped by pg_dump version 15.20 (Debian 15.20-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- PostgreSQL database dump complete
--


--
-- Database "midway" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.20 (Debian 15.20-0+deb12u1)
-- Dumped by pg_dump version 15.20 (Debian 15.20-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: midway; Type: DATABASE; Schema: -; Owner: midway
--

CREATE DATABASE midway WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE midway OWNER TO midway;

\connect midway

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: midway
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO midway;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: midway
--

COPY public.marker (t) FROM stdin;
midway
\.


--
-- Name: DATABASE midway; Type: ACL; Schema: -; Owner: midway
--

REVOKE CONNECT,TEMPORARY ON DATABASE midway FROM PUBLIC;


--
-- PostgreSQL database dump complete
--


--
-- Database "once" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.20 (Debian 15.20-0+deb12u1)
-- Dumped by pg_dump version 15.20 (Debian 15.20-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: once; Type: DATABASE; Schema: -; Owner: once
--

CREATE DATABASE once WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE once OWNER TO once;

\connect once

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: once
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO once;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: once
--

COPY public.marker (t) FROM stdin;
once
\.


--
-- Name: DATABASE once; Type: ACL; Schema: -; Owner: once
--

REVOKE CONNECT,TEMPORARY ON DATABASE once FROM PUBLIC;


--
-- PostgreSQL database dump complete
--


--
-- Database "plain" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.20 (Debian 15.20-0+deb12u1)
-- Dumped by pg_dump version 15.20 (Debian 15.20-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: plain; Type: DATABASE; Schema: -; Owner: plain
--

CREATE DATABASE plain WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE plain OWNER TO plain;

\connect plain

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: plain
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO plain;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: plain
--

COPY public.marker (t) FROM stdin;
plain
\.


--
-- Name: DATABASE plain; Type: ACL; Schema: -; Owner: plain
--

REVOKE CONNECT,TEMPORARY ON DATABASE plain FROM PUBLIC;


--
-- PostgreSQL database dump complete
--


--
-- Database "postgres" dump
--

\connect postgres

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.20 (Debian 15.20-0+deb12u1)
-- Dumped by pg_dump version 15.20 (Debian 15.20-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- PostgreSQL database dump complete
--


--
-- Database "released" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.20 (Debian 15.20-0+deb12u1)
-- Dumped by pg_dump version 15.20 (Debian 15.20-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: released; Type: DATABASE; Schema: -; Owner: released
--

CREATE DATABASE released WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE released OWNER TO released;

\connect released

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: released
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO released;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: released
--

COPY public.marker (t) FROM stdin;
released
\.


--
-- Name: DATABASE released; Type: ACL; Schema: -; Owner: released
--

REVOKE CONNECT,TEMPORARY ON DATABASE released FROM PUBLIC;


--
-- PostgreSQL database dump complete
--


--
-- Database "revoked" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.20 (Debian 15.20-0+deb12u1)
-- Dumped by pg_dump version 15.20 (Debian 15.20-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: revoked; Type: DATABASE; Schema: -; Owner: revoked
--

CREATE DATABASE revoked WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE revoked OWNER TO revoked;

\connect revoked

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: revoked
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO revoked;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: revoked
--

COPY public.marker (t) FROM stdin;
revoked
\.


--
-- Name: DATABASE revoked; Type: ACL; Schema: -; Owner: revoked
--

REVOKE CONNECT,TEMPORARY ON DATABASE revoked FROM PUBLIC;


--
-- PostgreSQL database dump complete
--


--
-- Database "twice" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.20 (Debian 15.20-0+deb12u1)
-- Dumped by pg_dump version 15.20 (Debian 15.20-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: twice; Type: DATABASE; Schema: -; Owner: twice
--

CREATE DATABASE twice WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE twice OWNER TO twice;

\connect twice

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: twice
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO twice;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: twice
--

COPY public.marker (t) FROM stdin;
twice
\.


--
-- Name: DATABASE twice; Type: ACL; Schema: -; Owner: twice
--

REVOKE CONNECT,TEMPORARY ON DATABASE twice FROM PUBLIC;


--
-- PostgreSQL database dump complete
--


--
-- PostgreSQL database cluster dump complete
--

